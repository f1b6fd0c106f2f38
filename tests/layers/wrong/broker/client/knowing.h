#pragma once
bool is_mqtt();
auto& door = shard.topology();
