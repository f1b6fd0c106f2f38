#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

namespace coney {
namespace {

using namespace setting;

void set_product(Draft& draft, const Name&, const Value& value) {
  draft.config.server_product = value.text;
}

void set_version(Draft& draft, const Name&, const Value& value) {
  draft.config.server_version = value.text;
}

constexpr ConfigKey kNodeKeys[] = {
    {.key = "nodename",
     .section = Section::kNode,
     .fallback = "rabbit@ and the short host name",
     .help = "The node's name as clients and tools see it.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.node_name = v.text; }},
    {.key = "ignore_rabbitmq_data",
     .section = Section::kNode,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help =
         "Whether the node starts empty on purpose beside RabbitMQ's data, and does not report it.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.ignores_rabbitmq_data = v.boolean; }},
    {.key = "cluster_name",
     .section = Section::kNode,
     .fallback = "the node's name",
     .help = "The cluster's name as clients and tools see it.",
     .set = [](Draft& d, const Name&, const Value& v) { d.config.cluster_name = v.text; }},
    {.key = "product.name",
     .section = Section::kNode,
     .fallback = "RabbitMQ",
     .help = "`product` in the server-properties of connection.start. Client libraries check this "
             "value.",
     .set = set_product},
    {.key = "server_product",
     .section = Section::kNode,
     .help = "Alias of `product.name`.",
     .coneys_own = true,
     .set = set_product},
    {.key = "product.version",
     .section = Section::kNode,
     .fallback = "4.3.6",
     .help = "`version` in the server-properties of connection.start. Client libraries check this "
             "value.",
     .set = set_version},
    {.key = "server_version",
     .section = Section::kNode,
     .help = "Alias of `product.version`.",
     .coneys_own = true,
     .set = set_version},
    {.key = "shards",
     .section = Section::kNode,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 1'024},
     .fallback = "0",
     .help = "Number of threads that serve connections and queues; 0 means one per core that the "
             "process may use, but at most one for each 32 MiB of the memory limit.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.shards = static_cast<unsigned>(v.integer); }},
    {.key = "connection_move_rate",
     .section = Section::kNode,
     .value = {.type = Type::kInteger, .minimum = 0, .maximum = 100'000'000},
     .fallback = "20000",
     .help =
         "Message rate per second at which a connection moves to the thread that owns its queues, "
         "if that thread has spare capacity; 0 means never. Connections do not move in a cluster.",
     .coneys_own = true,
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.connection_move_rate = static_cast<std::uint32_t>(v.integer);
         }},
    {.key = "data_dir",
     .section = Section::kNode,
     .fallback = "/var/lib/coney when it can be written, else ~/.local/share/coney",
     .help = "Directory in which the broker stores all its data. The packaged service can write to "
             "a different directory only if its systemd unit lists it in `ReadWritePaths=`.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.data_dir = v.text; }},
    {.key = "durability",
     .section = Section::kNode,
     .value = {.type = Type::kChoice, .choices = "fsync|write|none"},
     .fallback = "fsync",
     .help =
         "When a persistent message in a durable queue is confirmed. `fsync`: once it is synced to "
         "disk (fdatasync), so it survives a power failure. `write`: once it is written to the "
         "operating system, so it survives a crash of the broker, but a crash of the machine may "
         "lose the messages confirmed in the last 100 ms or so. `none`: before it is written, so "
         "either kind of crash may lose the most recently confirmed messages. The same applies to "
         "tx.commit. A clean shutdown loses nothing in any mode.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.durability = static_cast<Durability>(v.choice); }},
    {.key = "durability.vhost.$vhost",
     .section = Section::kNode,
     .value = {.type = Type::kChoice, .choices = "fsync|write|none"},
     .help = "Overrides `durability` for the queues of one vhost, for example `durability.vhost./ "
             "= write`.",
     .coneys_own = true,
     .set =
         [](Draft& d, const Name& n, const Value& v) {
           d.config.vhost_durability[n] = static_cast<Durability>(v.choice);
         }},
    {.key = "queue_deduplication",
     .section = Section::kNode,
     .value = {.type = Type::kChoice, .choices = "recently_seen|still_queued"},
     .help = "Which messages a queue with `x-message-deduplication` drops. `recently_seen`: "
             "duplicates of a message in the queue's cache, as in LavinMQ. `still_queued`: "
             "duplicates of a message that is still in the queue, as in RabbitMQ's plugin. The "
             "default is `still_queued` if `enabled_plugins` lists "
             "`rabbitmq_message_deduplication`, and `recently_seen` otherwise.",
     .coneys_own = true,
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.queue_deduplication = static_cast<QueueDeduplication>(v.choice);
         }},
};

}  // namespace

std::span<const ConfigKey> node_keys() {
  return kNodeKeys;
}

}  // namespace coney
