#pragma once
#include "mgmt-ui/base/events/beside.h"
#include "mgmt-ui/base/http/below.h"
#include "mgmt-ui/http/routing/down.h"
