#include "broker/bridge/shovel_conversion.h"

#include <cassert>

#include "broker/bridge/amqp10_framer.h"
#include "broker/model/trace/broker_event.h"
#include "protocols/amqp10/sections.h"

namespace coney {
namespace {

std::string_view name_in(const amqp10::Value& annotations, std::string_view key) {
  const std::string_view name =
      annotations.find(key).value_or(amqp10::Value()).as_text().value_or("");
  return name.size() <= UINT8_MAX ? name : "";
}

}  // namespace

ShovelConversion::ShovelConversion(const BridgePlan& plan, const Amqp10Config& config)
    : is_from_amqp10_(plan.is_amqp10("src-")),
      tells_time_(plan.flag("dest-add-timestamp-header") == true),
      editor_(plan.is_amqp10("dest-") ? PayloadEditor::MissingBody::kNullValue
                                      : PayloadEditor::MissingBody::kEmptyData),
      published_(config),
      delivered_(config) {
  if (!plan.is_amqp10("dest-")) return;
  editor_.set_properties(plan.table("dest-properties"));
  editor_.set_application_properties(plan.table("dest-application-properties"));
  editor_.set_annotations(plan.table("dest-message-annotations"));
  if (plan.flag("dest-add-forward-headers") != true) return;
  editor_.set_annotations(with_fields({{"x-opt-shovelled-by", plan.cluster},
                                       {"x-opt-shovel-type", plan.shovel_type()},
                                       {"x-opt-shovel-name", plan.name}}));
}

MessageRef ShovelConversion::to_amqp091(MessageRef carried) {
  carried = editor_.edit(std::move(carried));
  if (const std::optional<std::string> fault = published_.take(carried->body())) {
    carried = carry_opaque(carried->body(), servers_words(*fault));
    [[maybe_unused]] const bool is_taken = !published_.take(carried->body());
    assert(is_taken);
  }
  amqp10::Sections sections;
  amqp10::split_message(carried->body(), sections);
  return published_.make(name_in(sections.message_annotations, "x-exchange"),
                         name_in(sections.message_annotations, "x-routing-key"));
}

MessageRef ShovelConversion::to_amqp10(MessageRef message,
                                       std::chrono::system_clock::time_point now) {
  if (tells_time_) {
    editor_.set_annotation(
        "x-opt-shovelled-timestamp",
        std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count());
  }
  if (is_from_amqp10_) return editor_.edit(std::move(message));
  delivered_.take(*message, {});
  std::string payload(delivered_.front());
  payload.append(delivered_.body()).append(delivered_.back());
  return editor_.edit(carry_payload(payload));
}

}  // namespace coney
