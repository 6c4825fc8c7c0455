// SavedOrigin: the origin of a request, for use after its call or on another thread.
//
// Immutable.
#pragma once

#include <string>
#include <utility>

#include "prod/rpc/client_service.h"

namespace graphdb::prod {

class SavedOrigin final : public ClientService::Origin {
 public:
  explicit SavedOrigin(std::string peer, std::string certificate_name = "")
      : peer_(std::move(peer)), certificate_name_(std::move(certificate_name)) {}

  std::string Peer() const override { return peer_; }
  std::string CertificateName() const override { return certificate_name_; }

 private:
  std::string peer_;
  std::string certificate_name_;
};

}  // namespace graphdb::prod
