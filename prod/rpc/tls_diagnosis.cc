#include "prod/rpc/tls_diagnosis.h"

#include <netdb.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <memory>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "prod/security/certificates.h"

namespace graphdb::prod {
namespace {

using BioPtr = std::unique_ptr<BIO, decltype(&BIO_free)>;

constexpr int kReadsMax = 64;
constexpr char kHttp2[] = "\x02h2";

int Connect(const std::string& host, const std::string& port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), port.c_str(), &hints, &found) != 0) return -1;
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(found, &freeaddrinfo);
  for (const addrinfo* to = found; to != nullptr; to = to->ai_next) {
    const int fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) continue;
    const timeval timeout{1, 0};
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    if (connect(fd, to->ai_addr, to->ai_addrlen) == 0) return fd;
    close(fd);
  }
  return -1;
}

// Through memory, because OpenSSL's own writes could raise SIGPIPE.
void Handshake(SSL* ssl, int fd) {
  BIO* const in = BIO_new(BIO_s_mem());
  BIO* const out = BIO_new(BIO_s_mem());
  SSL_set_bio(ssl, in, out);
  std::array<char, 16384> buffer{};
  for (int reads = 0; reads < kReadsMax; ++reads) {
    const int result = SSL_connect(ssl);
    if (result == 1 || SSL_get_error(ssl, result) != SSL_ERROR_WANT_READ) return;
    const int pending = BIO_read(out, buffer.data(), buffer.size());
    if (pending > 0 && send(fd, buffer.data(), static_cast<size_t>(pending), MSG_NOSIGNAL) < 0)
      return;
    const ssize_t received = recv(fd, buffer.data(), buffer.size(), 0);
    if (received <= 0) return;
    BIO_write(in, buffer.data(), static_cast<int>(received));
  }
}

void Trust(const std::string& pem, SSL_CTX* context) {
  const BioPtr in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free);
  while (X509* const certificate = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)) {
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate);
    X509_free(certificate);
  }
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
}

std::string Judge(SSL* ssl, const std::string& host, const std::optional<ChannelTls>& tls) {
  X509* const shown = SSL_get0_peer_certificate(ssl);
  if (shown == nullptr) {
    const bool plain = ERR_GET_REASON(ERR_peek_error()) == SSL_R_WRONG_VERSION_NUMBER;
    return tls.has_value() && plain ? "the server does not use TLS" : "";
  }
  if (!tls.has_value()) return "the server requires TLS";
  const BioPtr out(BIO_new(BIO_s_mem()), &BIO_free);
  PEM_write_bio_X509(out.get(), shown);
  char* data = nullptr;
  const auto size = static_cast<size_t>(BIO_get_mem_data(out.get(), &data));
  const std::string pem(data, size);
  if (!tls->pinned_pem.empty()) {
    return SameCertificate(tls->pinned_pem, pem)
               ? ""
               : "the server's certificate is not the trusted one";
  }
  if (const auto result = SSL_get_verify_result(ssl); result != X509_V_OK) {
    return absl::StrCat("the server's certificate is not trusted: ",
                        X509_verify_cert_error_string(result));
  }
  return security::NamesHost(pem, host) ? "" : "the server's certificate is not valid for " + host;
}

}  // namespace

std::string DiagnoseTls(const std::string& address, const std::optional<ChannelTls>& tls) {
  const size_t colon = address.rfind(':');
  if (colon == std::string::npos) return "";
  const std::string host(
      absl::StripSuffix(absl::StripPrefix(absl::string_view(address).substr(0, colon), "["), "]"));
  const int fd = Connect(host, address.substr(colon + 1));
  if (fd < 0) return "";
  const absl::Cleanup clean_up = [fd] {
    close(fd);
    ERR_clear_error();
  };
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  &SSL_CTX_free);
  if (tls.has_value()) Trust(tls->ca_pem, context.get());
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(SSL_new(context.get()), &SSL_free);
  SSL_set_alpn_protos(ssl.get(), reinterpret_cast<const unsigned char*>(kHttp2), sizeof kHttp2 - 1);
  ERR_clear_error();
  Handshake(ssl.get(), fd);
  return Judge(ssl.get(), host, tls);
}

}  // namespace graphdb::prod
