#include "mgmt-ui/features/findings/vhost_thresholds.h"

namespace coney::management::findings {

void VhostThresholds::refresh(const Vhost& vhost) {
  if (matches_.size() > 2 * vhost.queues.size()) matches_.clear();  // Most of them were deleted.
  std::vector<std::shared_ptr<const ParameterRecord>> parameters;
  for (const auto& [key, parameter] : *vhost.parameters) {
    if (key.first == kThresholdComponent) parameters.push_back(parameter);
  }
  if (parameters == parameters_) return;
  parameters_ = std::move(parameters);
  thresholds_.clear();
  matches_.clear();
  for (const auto& parameter : parameters_) {
    if (auto threshold = read_threshold(*parameter))
      thresholds_.push_back(std::make_shared<const Threshold>(std::move(*threshold)));
  }
  std::ranges::stable_sort(thresholds_, std::greater(), &Threshold::priority);
}

std::shared_ptr<const Threshold> VhostThresholds::of(const CatalogQueue& queue) {
  if (thresholds_.empty()) return nullptr;
  const auto [known, is_new] = matches_.try_emplace(queue.stored_id);
  if (!is_new) return known->second;
  const auto first = std::ranges::find_if(thresholds_, [&queue](const auto& threshold) {
    return threshold->pattern.matches(queue.record->name);
  });
  if (first != thresholds_.end()) known->second = *first;
  return known->second;
}

}  // namespace coney::management::findings
