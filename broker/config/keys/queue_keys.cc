#include <array>

#include "broker/config/keys/keys.h"
#include "broker/config/keys/setting.h"

namespace coney {
namespace {

using namespace setting;

constexpr std::string_view kQueueTypes =
    "classic|quorum|stream|rabbit_classic_queue|rabbit_quorum_queue|rabbit_stream_queue";

void set_locator(Draft& draft, const Name&, const Value& value) {
  draft.config.spreads_leaders = value.text != "client-local";
}

void set_queue_type(Draft& draft, const Name&, const Value& value) {
  constexpr std::array<std::string_view, 3> kTypes = {"classic", "quorum", "stream"};
  draft.config.default_queue_type = kTypes[value.choice % kTypes.size()];
}

constexpr ConfigKey kQueueKeys[] = {
    // Limits and alarms
    {.key = "vm_memory_high_watermark.relative",
     .section = Section::kLimits,
     .value = {.type = Type::kReal, .minimum = 0, .maximum = 1},
     .fallback = "0.6",
     .help = "Memory use above which publishing connections are blocked, as a fraction of the "
             "available memory (the machine's memory, or the cgroup limit if that is lower).",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.memory_high_watermark.relative = v.real; }},
    {.key = "vm_memory_high_watermark.absolute",
     .section = Section::kLimits,
     .value = {.type = Type::kResource},
     .help = "Memory use in bytes above which publishing connections are blocked. Takes precedence "
             "over the relative limit.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.memory_high_watermark.absolute = limit<uint64_t>(v); }},
    {.key = "total_memory_available_override_value",
     .section = Section::kLimits,
     .value = {.type = Type::kResource, .minimum = 1},
     .help = "Overrides the amount of available memory, in bytes, from which relative limits are "
             "calculated.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.total_memory = limit<uint64_t>(v); }},
    {.key = "disk_free_limit.absolute",
     .section = Section::kLimits,
     .value = {.type = Type::kResource},
     .fallback = "50000000",
     .help = "Free space in bytes on the file system of `data_dir` below which publishing "
             "connections are blocked.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.disk_free_limit.absolute = limit<uint64_t>(v); }},
    {.key = "disk_free_limit.relative",
     .section = Section::kLimits,
     .value = {.type = Type::kReal, .minimum = 0, .maximum = 1'000},
     .help = "The free disk space limit as a multiple of the available memory. If both limits are "
             "set, the absolute limit takes precedence.",
     .set = [](Draft& d, const Name&, const Value& v) { d.disk_free_limit.relative = v.real; }},

    // Queues
    {.key = "cluster.replicated_queues",
     .section = Section::kQueues,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a node outside a cluster runs quorum queues, and classic queues with an "
             "`ha-mode` policy, through a Raft group with one replica. A message is then enqueued "
             "and delivered only once it is on disk. This is useful only for testing: clusters "
             "replicate such queues regardless of this key.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.replicates_queues = v.boolean; }},
    {.key = "queue_leader_locator",
     .section = Section::kQueues,
     .value = {.type = Type::kText},
     .fallback = "client-local",
     .help =
         "Which node hosts or leads a new durable queue if neither its arguments nor its policy "
         "name a locator. `client-local` picks the node on which the queue is declared; "
         "`balanced`, or any other value, picks each node in turn.",
     .set = set_locator},
    {.key = "queue_master_locator",
     .section = Section::kQueues,
     .value = {.type = Type::kText},
     .help = "The older name of `queue_leader_locator`.",
     .set = set_locator},
    {.key = "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration",
     .section = Section::kQueues,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help = "Whether a client may redeclare a quorum queue as a classic queue. Only the arguments "
             "for dead letters, expiry, length and a single active consumer are then compared.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.has_relaxed_redeclaration = v.boolean; }},
    {.key = "default_queue_type",
     .section = Section::kQueues,
     .value = {.type = Type::kChoice, .choices = kQueueTypes},
     .fallback = "classic",
     .help = "Type of queues that are declared without `x-queue-type`.",
     .set = set_queue_type},
    {.key = "consumer_timeout",
     .section = Section::kQueues,
     .value = {.type = Type::kInteger, .minimum = 1, .infinity = true},
     .fallback = "1800000",
     .help = "Milliseconds for which a consumer may hold a delivery without settling it. A queue "
             "argument, a policy or a consumer argument takes precedence.",
     .set =
         [](Draft& d, const Name&, const Value& v) {
           d.config.consumer_timeout.reset();
           if (!v.infinite) d.config.consumer_timeout = milliseconds(v.integer);
         }},
};

}  // namespace

std::span<const ConfigKey> queue_keys() {
  return kQueueKeys;
}

}  // namespace coney
