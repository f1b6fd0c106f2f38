// Answers requests (../README.md) with rabbitmq-c. Each has a process of its own, which a failure ends.
#include <amqp.h>
#include <amqp_ssl_socket.h>
#include <amqp_tcp_socket.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TEXT amqp_cstring_bytes
#define SHOWN(text) (int)(text).len, (const char*)(text).bytes

static char request[8192] = "\t";
static char answer[512] = "done";
static amqp_connection_state_t connection;

static const char* field(const char* name) {
  char pattern[32];
  const int size = snprintf(pattern, sizeof pattern, "\t%s=", name);
  const char* value = strstr(request, pattern) + size;
  return strndup(value, strcspn(value, "\t\n"));
}

static bool is(const char* name, const char* value) { return strcmp(field(name), value) == 0; }

[[noreturn]] static void fail(amqp_bytes_t reason) {
  printf("=> error %.*s\n", SHOWN(reason));
  exit(0);
}

static void must(int status) {
  if (status < 0) fail(TEXT(amqp_error_string2(status)));
}

// connection.close begins as channel.close does.
static void must_reply(amqp_rpc_reply_t reply) {
  if (reply.reply_type == AMQP_RESPONSE_SERVER_EXCEPTION) fail(((amqp_channel_close_t*)reply.reply.decoded)->reply_text);
  if (reply.reply_type != AMQP_RESPONSE_NORMAL) must(reply.library_error);
}

static void answered(const void* method) {
  if (!method) must_reply(amqp_get_rpc_reply(connection));
}

static void connect_to_broker() {
  connection = amqp_new_connection();
  amqp_socket_t* socket = is("ca", "") ? amqp_tcp_socket_new(connection) : amqp_ssl_socket_new(connection);
  if (!is("ca", "")) must(amqp_ssl_socket_set_cacert(socket, field("ca")));
  if (!is("cert", "")) must(amqp_ssl_socket_set_key(socket, field("cert"), field("key")));
  must(amqp_socket_open(socket, field("host"), atoi(field("port"))));
  must_reply(amqp_login(connection, field("vhost"), 2047, 131072, atoi(field("heartbeat")), AMQP_SASL_METHOD_PLAIN,
                        field("user"), field("password")));
  answered(amqp_channel_open(connection, 1));
}

static void send_body(int channel, amqp_bytes_t body, const amqp_basic_properties_t* properties) {
  must(amqp_basic_publish(connection, channel, amqp_empty_bytes, TEXT(field("queue")), 1, 0, properties, body));
}

static amqp_envelope_t next_message() {
  amqp_envelope_t envelope;
  must_reply(amqp_consume_message(connection, &envelope, nullptr, 0));
  return envelope;
}

static void declare() {
  const amqp_bytes_t exchange = TEXT(field("exchange")), queue = TEXT(field("queue"));
  amqp_table_entry_t quorum = {TEXT("x-queue-type"), {AMQP_FIELD_KIND_UTF8, {.bytes = TEXT("quorum")}}};
  answered(amqp_exchange_declare(connection, 1, exchange, TEXT(field("type")), 0, 1, 0, 0, amqp_empty_table));
  answered(amqp_queue_declare(connection, 1, queue, 0, 1, 0, 0, (amqp_table_t){1, &quorum}));
  answered(amqp_queue_bind(connection, 1, queue, exchange, TEXT(field("routing")), amqp_empty_table));
}

static void publish() {
  FILE* file = fopen(field("file"), "rb");
  fseek(file, 0, SEEK_END);
  amqp_bytes_t body = amqp_bytes_malloc(ftell(file));
  rewind(file);
  body.len = fread(body.bytes, 1, body.len, file);
  amqp_table_entry_t trace = {TEXT("trace"), {AMQP_FIELD_KIND_UTF8, {.bytes = TEXT("t-1")}}};
  const amqp_basic_properties_t properties = {
      ._flags = AMQP_BASIC_HEADERS_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG | AMQP_BASIC_CORRELATION_ID_FLAG,
      .headers = {1, &trace}, .delivery_mode = 2, .correlation_id = TEXT("c-1")};
  answered(amqp_confirm_select(connection, 1));
  send_body(1, body, &properties);
  amqp_frame_t frame;
  must(amqp_simple_wait_frame(connection, &frame));
  const amqp_method_number_t method = frame.payload.method.id;
  strcpy(answer, method == AMQP_BASIC_RETURN_METHOD ? "returned" : method == AMQP_BASIC_ACK_METHOD ? "ack"
               : method == AMQP_BASIC_NACK_METHOD ? "nack" : amqp_method_name(method));
}

static void consume() {
  amqp_table_entry_t offset = {TEXT("x-stream-offset"), {AMQP_FIELD_KIND_I64, {.i64 = atoi(field("offset"))}}};
  const amqp_table_t arguments = {!is("offset", ""), &offset};
  answered(amqp_basic_qos(connection, 1, 0, 1, 0));
  answered(amqp_basic_consume(connection, 1, TEXT(field("queue")), amqp_empty_bytes, 0, 0, 0, arguments));
  const amqp_envelope_t got = next_message();
  FILE* file = fopen(field("file"), "wb");
  fwrite(got.message.body.bytes, 1, got.message.body.len, file);
  fclose(file);
  must(is("settle", "ack") ? amqp_basic_ack(connection, 1, got.delivery_tag, 0)
                           : amqp_basic_reject(connection, 1, got.delivery_tag, is("settle", "requeue")));
  const amqp_basic_properties_t* properties = &got.message.properties;
  for (int n = 0; n != properties->headers.num_entries; ++n) {
    const amqp_table_entry_t* header = &properties->headers.entries[n];
    if (strncmp(header->key.bytes, "trace", header->key.len) != 0) continue;
    snprintf(answer, sizeof answer, "%d %.*s %.*s", got.redelivered, SHOWN(properties->correlation_id),
             SHOWN(header->value.value.bytes));
  }
}

static void transact() {
  answered(amqp_tx_select(connection, 1));
  send_body(1, TEXT("no"), nullptr);
  answered(amqp_tx_rollback(connection, 1));
  send_body(1, TEXT("yes"), nullptr);
  answered(amqp_tx_commit(connection, 1));
}

static void call() {
  const amqp_basic_properties_t properties = {._flags = AMQP_BASIC_REPLY_TO_FLAG, .reply_to = TEXT("amq.rabbitmq.reply-to")};
  answered(amqp_basic_consume(connection, 1, properties.reply_to, amqp_empty_bytes, 0, 1, 0, amqp_empty_table));
  send_body(1, TEXT("{}"), &properties);
  const amqp_bytes_t body = next_message().message.body;
  snprintf(answer, sizeof answer, "%.*s", SHOWN(body));
}

static void channels() {
  const int end = 2 + atoi(field("count"));
  for (int n = 2; n != end; ++n) answered(amqp_channel_open(connection, n));
  for (int n = 2; n != end; ++n) {
    send_body(n, TEXT("x"), nullptr);
    must_reply(amqp_channel_close(connection, n, AMQP_REPLY_SUCCESS));
  }
}

static const char* serve() {
  if (is("op", "version")) return amqp_version();
  connect_to_broker();
  if (is("op", "declare")) declare();
  if (is("op", "publish")) publish();
  if (is("op", "consume")) consume();
  if (is("op", "transact")) transact();
  if (is("op", "call")) call();
  if (is("op", "channels")) channels();
  must_reply(amqp_channel_close(connection, 1, AMQP_REPLY_SUCCESS));
  must_reply(amqp_connection_close(connection, AMQP_REPLY_SUCCESS));
  return answer;
}

int main() {
  while (fgets(request + 1, sizeof request - 1, stdin)) {
    if (fork() == 0) return printf("=> %s\n", serve()) < 0;
    wait(nullptr);
  }
  return 0;
}
