<?php
// driver.php FILE: answers requests (../README.md) with the functions of that file.
const REPLIES = 'amq.rabbitmq.reply-to';
ini_set('memory_limit', '-1');
require $argv[1];

while (($line = fgets(STDIN)) !== false) {
    $fields = array_map(fn ($field) => explode('=', $field, 2), explode("\t", rtrim($line, "\n")));
    $r = (object) array_column($fields, 1, 0);
    try {
        $answer = $r->op == 'version' ? version() : run("op_$r->op", $r);
    } catch (Throwable $error) {
        $answer = 'error ' . $error->getMessage();
    }
    echo '=> ', $answer ?? 'done', "\n";
}
