#pragma once
// Reads what the rules need in the caller's name, and answers with the findings. A source that
// takes more than a few seconds is left out, because trouble is when the findings matter.

#include "mgmt-ui/http/routing/call.h"

namespace coney::management::findings {

void inspect(const Call& call, const Respond& respond);

}  // namespace coney::management::findings
