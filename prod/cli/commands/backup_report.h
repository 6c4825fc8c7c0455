// The state of a continuous backup and the content of its target, as text and as JSON.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "nlohmann/json_fwd.hpp"
#include "proto/client.pb.h"

namespace graphdb::cli {

std::string BackupText(const v1::BackupStatus& status);
nlohmann::ordered_json BackupJson(const v1::BackupStatus& status);
std::string InventoryText(const v1::BackupInventory& inventory, bool verified);
nlohmann::ordered_json InventoryJson(const v1::BackupInventory& inventory);

}  // namespace graphdb::cli
