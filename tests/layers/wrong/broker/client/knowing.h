#pragma once
bool is_mqtt();
