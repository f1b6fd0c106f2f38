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
     .help = "Share of the memory that the broker may use (the machine's, or less when its control "
             "groups say so) above which connections that publish are blocked.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.memory_high_watermark.relative = v.real; }},
    {.key = "vm_memory_high_watermark.absolute",
     .section = Section::kLimits,
     .value = {.type = Type::kResource},
     .help = "The same in bytes. Wins over the relative limit.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.memory_high_watermark.absolute = limit<uint64_t>(v); }},
    {.key = "total_memory_available_override_value",
     .section = Section::kLimits,
     .value = {.type = Type::kResource, .minimum = 1},
     .help = "Bytes that relative limits are shares of, in place of the memory that the broker may "
             "use.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.config.total_memory = limit<uint64_t>(v); }},
    {.key = "disk_free_limit.absolute",
     .section = Section::kLimits,
     .value = {.type = Type::kResource},
     .fallback = "50000000",
     .help = "Free bytes of the file system of `data_dir` below which connections that publish are "
             "blocked.",
     .set = [](Draft& d, const Name&,
               const Value& v) { d.disk_free_limit.absolute = limit<uint64_t>(v); }},
    {.key = "disk_free_limit.relative",
     .section = Section::kLimits,
     .value = {.type = Type::kReal, .minimum = 0, .maximum = 1'000},
     .help =
         "The same as a multiple of the memory that the broker may use. The absolute limit wins "
         "when both are set.",
     .set = [](Draft& d, const Name&, const Value& v) { d.disk_free_limit.relative = v.real; }},

    // Queues
    {.key = "cluster.replicated_queues",
     .section = Section::kQueues,
     .value = {.type = Type::kBoolean},
     .fallback = "false",
     .help =
         "Whether quorum queues, and classic ones with a policy's `ha-mode`, are kept as clusters "
         "will keep them: a message counts once the disk has it, and is delivered then. On one "
         "node this has no use but to try it.",
     .coneys_own = true,
     .set = [](Draft& d, const Name&, const Value& v) { d.config.replicates_queues = v.boolean; }},
    {.key = "queue_leader_locator",
     .section = Section::kQueues,
     .value = {.type = Type::kText},
     .fallback = "client-local",
     .help = "Which node leads a new replicated queue whose arguments and policy do not say: with "
             "`client-local` the one that declares it, with `balanced` or any other each in turn.",
     .set = set_locator},
    {.key = "queue_master_locator",
     .section = Section::kQueues,
     .value = {.type = Type::kText},
     .help = "The older name of `queue_leader_locator`.",
     .set = set_locator},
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
     .help =
         "Milliseconds that a consumer may keep a delivery without settling it. A queue's argument "
         "or policy and a consumer's argument come first.",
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
