#include "prod/rpc/credentials.h"

#include <grpc/grpc_security.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/rpc/grpc_version.h"

namespace graphdb::prod {
namespace {

constexpr size_t kPemBytesMax = 1u << 20;

using X509Ptr = std::unique_ptr<X509, decltype(&X509_free)>;
using KeyPtr = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using BioPtr = std::unique_ptr<BIO, decltype(&BIO_free)>;

BioPtr Memory(const std::string& bytes) {
  return BioPtr(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())), &BIO_free);
}

X509Ptr FirstCertificate(const std::string& pem) {
  const BioPtr bio = Memory(pem);
  return X509Ptr(PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr), &X509_free);
}

// OpenSSL stops at the first that it can't read, and those behind it would not be trusted.
absl::Status CheckEveryCertificate(const std::string& path, const std::string& pem) {
  const BioPtr bio = Memory(pem);
  for (int number = 1;; ++number) {
    ERR_clear_error();
    const X509Ptr read(PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr), &X509_free);
    if (read != nullptr) continue;
    const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    if (at_end) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat(path, ": certificate number ", number,
                     " in the file cannot be parsed; expected a readable 'CERTIFICATE'"));
  }
}

// Accepts one certificate and nothing else about the server.
class PinnedVerifier : public grpc::experimental::ExternalCertificateVerifier {
 public:
  explicit PinnedVerifier(std::string pinned_pem) : pinned_pem_(std::move(pinned_pem)) {}

  bool Verify(grpc::experimental::TlsCustomVerificationCheckRequest* request,
              std::function<void(grpc::Status)> callback, grpc::Status* sync_status) override {
    const grpc::string_ref shown = request->peer_cert();
    if (SameCertificate(pinned_pem_, std::string(shown.data(), shown.size()))) {
      *sync_status = grpc::Status::OK;
    } else {
      *sync_status = grpc::Status(grpc::StatusCode::UNAUTHENTICATED,
                                  "the server's certificate is not the trusted one");
    }
    return true;
  }
  void Cancel(grpc::experimental::TlsCustomVerificationCheckRequest*) override {}

 private:
  const std::string pinned_pem_;
};

std::shared_ptr<grpc::ChannelCredentials> PinnedCredentials(const ChannelTls& tls) {
  grpc::experimental::TlsChannelCredentialsOptions options;
  options.set_certificate_verifier(
      grpc::experimental::ExternalCertificateVerifier::Create<PinnedVerifier>(tls.pinned_pem));
  // The verifier replaces the check of the chain and of the host name.
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  if (!tls.cert_pem.empty()) {
    options.set_certificate_provider(
        std::make_shared<grpc::experimental::StaticDataCertificateProvider>(
            std::vector<grpc::experimental::IdentityKeyCertPair>{{tls.key_pem, tls.cert_pem}}));
    options.watch_identity_key_cert_pairs();
  }
  return grpc::experimental::TlsCredentials(options);
}

grpc_ssl_client_certificate_request_type RequestTypeOf(const ServerTls& tls) {
  if (tls.client_ca_pem.empty()) return GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE;
  return tls.client_cert_optional ? GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY
                                  : GRPC_SSL_REQUEST_AND_REQUIRE_CLIENT_CERTIFICATE_AND_VERIFY;
}

// gRPC's C++ API can only watch files, and would serve a certificate and a key that do not match.
// It serves one address, and must outlive the server.
class ReloadingCredentials final : public grpc::ServerCredentials {
 public:
  explicit ReloadingCredentials(ServerTls tls) : tls_(std::move(tls)) {}

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {}

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    grpc_server_credentials* const credentials = grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(RequestTypeOf(tls_), Fetch,
                                                                        this));
    const int port = grpc_server_add_http2_port(server, address.c_str(), credentials);
    grpc_server_credentials_release(credentials);
    return port;
  }

  static grpc_ssl_certificate_config_reload_status Fetch(
      void* context, grpc_ssl_server_certificate_config** config) {
    auto* const self = static_cast<ReloadingCredentials*>(context);
    const ServerTls now = self->tls_.reload();
    const std::string text = absl::StrCat(now.cert_pem, now.key_pem, now.client_ca_pem);
    const std::lock_guard<std::mutex> lock(self->mutex_);
    if (std::exchange(self->given_, text) == text)
      return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    const grpc_ssl_pem_key_cert_pair pair{now.key_pem.c_str(), now.cert_pem.c_str()};
    // gRPC aborts without a CA, even if no client is asked for a certificate.
    const std::string& roots = now.client_ca_pem.empty() ? now.cert_pem : now.client_ca_pem;
    *config = grpc_ssl_server_certificate_config_create(roots.c_str(), &pair, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const ServerTls tls_;
  std::mutex mutex_;
  std::string given_;  // guarded by mutex_
};

}  // namespace

absl::StatusOr<std::string> ReadPemFile(const std::string& path) {
  std::FILE* in = std::fopen(path.c_str(), "rb");
  if (in == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read ", path, ": ", std::strerror(errno)));
  }
  std::string bytes(kPemBytesMax + 1, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), in));
  const bool failed = std::ferror(in) != 0;
  std::fclose(in);
  if (failed) return absl::InvalidArgumentError(absl::StrCat("cannot read ", path));
  if (bytes.size() > kPemBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat(path, " is too long for a PEM file"));
  }
  if (bytes.find("-----BEGIN ") == std::string::npos) {
    return absl::InvalidArgumentError(absl::StrCat(path, " is not a PEM file"));
  }
  return bytes;
}

absl::StatusOr<std::string> ReadCertificateFile(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(std::string pem, ReadPemFile(path));
  if (FirstCertificate(pem) != nullptr) {
    GRAPHDB_RETURN_IF_ERROR(CheckEveryCertificate(path, pem));
    return pem;
  }
  const std::string kBegin = "-----BEGIN ";
  const size_t name = pem.find(kBegin) + kBegin.size();
  const std::string found = pem.substr(name, std::min(pem.find("-----", name) - name, size_t{40}));
  return absl::InvalidArgumentError(absl::StrCat(path, " contains no certificate: found a block '",
                                                 found, "', expected a readable 'CERTIFICATE'"));
}

absl::Status CheckKeyPair(const ServerTls& tls, const std::string& cert_file,
                          const std::string& key_file) {
  const X509Ptr certificate = FirstCertificate(tls.cert_pem);
  if (certificate == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(cert_file, " contains no certificate"));
  }
  const BioPtr bio = Memory(tls.key_pem);
  const KeyPtr key(PEM_read_bio_PrivateKey(bio.get(), nullptr, nullptr, nullptr), &EVP_PKEY_free);
  if (key == nullptr) {
    return absl::InvalidArgumentError(absl::StrCat(key_file, " contains no private key"));
  }
  if (X509_check_private_key(certificate.get(), key.get()) != 1) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the key in ", key_file, " does not belong to the certificate in ", cert_file));
  }
  return absl::OkStatus();
}

bool SameCertificate(const std::string& a_pem, const std::string& b_pem) {
  const X509Ptr a = FirstCertificate(a_pem);
  const X509Ptr b = FirstCertificate(b_pem);
  if (a == nullptr || b == nullptr) return false;
  return X509_cmp(a.get(), b.get()) == 0;
}

std::shared_ptr<grpc::ServerCredentials> ServerCredentials(const std::optional<ServerTls>& tls) {
  if (!tls.has_value()) return grpc::InsecureServerCredentials();
  if (tls->reload != nullptr) return std::make_shared<ReloadingCredentials>(*tls);
  grpc::SslServerCredentialsOptions options(RequestTypeOf(*tls));
  options.pem_key_cert_pairs.push_back({tls->key_pem, tls->cert_pem});
  options.pem_root_certs = tls->client_ca_pem;
  return grpc::SslServerCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> ChannelCredentials(const std::optional<ChannelTls>& tls) {
  if (!tls.has_value()) return grpc::InsecureChannelCredentials();
  if (!tls->pinned_pem.empty()) return PinnedCredentials(*tls);
  grpc::SslCredentialsOptions options;
  options.pem_root_certs = tls->ca_pem;
  options.pem_cert_chain = tls->cert_pem;
  options.pem_private_key = tls->key_pem;
  return grpc::SslCredentials(options);
}

}  // namespace graphdb::prod
