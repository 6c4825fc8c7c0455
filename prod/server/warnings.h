// What a node says about its security at start and in --check-config.
//
// Thread-safe (no state). Reads files.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "prod/config/config.h"
#include "prod/server/admin_password.h"
#include "prod/server/preflight.h"

namespace graphdb::prod {

// By config key, in Unix seconds.
std::map<std::string, int64_t> CertificatesExpire(const TlsMaterial& tls);
// About certificates that have expired, or will within 30 days.
std::vector<std::string> ExpiryWarnings(const TlsMaterial& tls);

// Leaves a note in the data folder for the checks at the start, which run without the database.
void NoteUsers(const config::Config& config, bool exist);
bool HasNotedUsers(const config::Config& config);
std::vector<std::string> StartWarnings(const config::Config& config, const TlsMaterial& tls,
                                       const AdminPassword& admin);

}  // namespace graphdb::prod
