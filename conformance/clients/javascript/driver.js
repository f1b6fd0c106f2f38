// driver.js MODULE: answers requests (../README.md) with the operations of that module.
const fs = require('node:fs');
const readline = require('node:readline');

const client = require(`./${process.argv[2]}.js`);
const say = (text) => console.log(`=> ${String(text ?? 'done').replaceAll('\n', ' ')}`);

function requestOf(line) {
  const r = Object.fromEntries(line.split('\t').map((field) => field.match(/^(.*?)=(.*)$/).slice(1)));
  const files = ['ca', 'cert', 'key'].filter((name) => r[name]);
  return {
    ...r,
    say,
    url: `${r.uri}?heartbeat=${r.heartbeat}`,
    tls: Object.fromEntries(files.map((name) => [name, fs.readFileSync(r[name])])),
    quorum: { durable: true, arguments: { 'x-queue-type': 'quorum' } },
    properties: { correlationId: 'c-1', headers: { trace: 't-1' } },
    consumerArguments: r.offset ? { 'x-stream-offset': Number(r.offset) } : {},
    body: () => fs.readFileSync(r.file),
    many: (make) => Promise.all(Array.from({ length: Number(r.count) }, make)),
    forEver: () => new Promise(() => {}),
    received(body, redelivered, { correlationId, headers }) {
      fs.writeFileSync(r.file, body ?? '');
      return `${Number(redelivered)} ${correlationId} ${headers.trace}`;
    },
  };
}

(async () => {
  for await (const line of readline.createInterface(process.stdin)) {
    const r = requestOf(line);
    say(await client.run(client[r.op], r).catch((error) => `error ${error.code ?? ''} ${error.message ?? error.err}`));
  }
  process.exit();
})();
