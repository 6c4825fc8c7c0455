#include "prod/security/certificates.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"

namespace graphdb::security {
namespace {

using Use = CertificateRequest::Use;
using X509Ptr = std::unique_ptr<X509, decltype(&X509_free)>;
using KeyPtr = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using BioPtr = std::unique_ptr<BIO, decltype(&BIO_free)>;

// For machines whose clocks are a little behind.
constexpr int64_t kBackdateSeconds = 3600;
constexpr int kSerialBits = 127;
constexpr size_t kNameBytesMax = 64;

BioPtr Reader(const std::string& pem) {
  return {BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), &BIO_free};
}

X509Ptr ReadCertificate(BIO* in) {
  X509Ptr certificate(PEM_read_bio_X509(in, nullptr, nullptr, nullptr), &X509_free);
  ERR_clear_error();
  return certificate;
}

std::string TextOf(BIO* out) {
  char* data = nullptr;
  const auto size = static_cast<size_t>(BIO_get_mem_data(out, &data));
  return {data, size};
}

int64_t UnixSeconds(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

bool IsIpAddress(const std::string& host) {
  in6_addr address{};
  return inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

bool IsWord(const std::string& text, absl::string_view punctuation) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [punctuation](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains(punctuation, c);
  });
}

absl::StatusOr<std::string> AlternativeNames(const std::vector<std::string>& hosts) {
  std::vector<std::string> names;
  for (const std::string& host : hosts) {
    if (!IsIpAddress(host) && !IsWord(host, ".-_*")) {
      return absl::InvalidArgumentError(
          absl::StrCat("host: got '", absl::CHexEscape(host),
                       "', expected a name or an IP address without a port"));
    }
    names.push_back(absl::StrCat(IsIpAddress(host) ? "IP:" : "DNS:", host));
  }
  return absl::StrJoin(names, ",");
}

bool AddExtensions(Use use, const std::string& hosts, X509* issuer, X509* certificate) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const auto add = [&](int id, const std::string& value) {
    const std::unique_ptr<X509_EXTENSION, decltype(&X509_EXTENSION_free)> extension(
        X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str()), &X509_EXTENSION_free);
    return extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1;
  };
  if (!add(NID_subject_key_identifier, "hash")) return false;
  if (use == Use::kAuthority) {
    return add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           add(NID_key_usage, "critical,keyCertSign,cRLSign");
  }
  return add(NID_basic_constraints, "critical,CA:FALSE") &&
         add(NID_key_usage, "critical,digitalSignature") &&
         add(NID_authority_key_identifier, "keyid,issuer") &&
         add(NID_ext_key_usage, use == Use::kNode ? "serverAuth,clientAuth" : "clientAuth") &&
         (hosts.empty() || add(NID_subject_alt_name, hosts));
}

bool Describe(const CertificateRequest& request, EVP_PKEY* key, X509* certificate) {
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> serial(BN_new(), &BN_free);
  const auto* const name = reinterpret_cast<const unsigned char*>(request.name.c_str());
  return X509_set_version(certificate, X509_VERSION_3) == 1 &&
         BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdateSeconds) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), request.days, 0, nullptr) != nullptr &&
         X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), NID_commonName,
                                    MBSTRING_ASC, name, -1, -1, 0) == 1 &&
         X509_set_pubkey(certificate, key) == 1;
}

// An encrypted key must not make OpenSSL ask at the terminal.
int NoPassphrase(char*, int, int, void*) { return 0; }

}  // namespace

absl::StatusOr<KeyPair> CreateCertificate(const CertificateRequest& request,
                                          const KeyPair& authority) {
  if (!IsWord(request.name, request.use == Use::kAuthority ? " " : ".-_@") ||
      request.name.size() > kNameBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("name: got '", absl::CHexEscape(request.name),
                     "', expected 1 to 64 letters, digits, '.', '-', '_' and '@'"));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::string hosts, AlternativeNames(request.hosts));
  const KeyPtr key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), &EVP_PKEY_free);
  const X509Ptr certificate(X509_new(), &X509_free);
  const X509Ptr ca = ReadCertificate(Reader(authority.cert_pem).get());
  const KeyPtr ca_key(
      PEM_read_bio_PrivateKey(Reader(authority.key_pem).get(), nullptr, NoPassphrase, nullptr),
      &EVP_PKEY_free);
  const bool signs_itself = request.use == Use::kAuthority;
  if (!signs_itself && (ca == nullptr || ca_key == nullptr || X509_check_ca(ca.get()) == 0 ||
                        X509_check_private_key(ca.get(), ca_key.get()) != 1)) {
    return absl::InvalidArgumentError(
        "expected the certificate of a CA, and its private key without a passphrase");
  }
  X509* const issuer = signs_itself ? certificate.get() : ca.get();
  const BioPtr cert_out(BIO_new(BIO_s_mem()), &BIO_free);
  const BioPtr key_out(BIO_new(BIO_s_mem()), &BIO_free);
  const bool made =
      key != nullptr && Describe(request, key.get(), certificate.get()) &&
      X509_set_issuer_name(certificate.get(), X509_get_subject_name(issuer)) == 1 &&
      AddExtensions(request.use, hosts, issuer, certificate.get()) &&
      X509_sign(certificate.get(), signs_itself ? key.get() : ca_key.get(), EVP_sha256()) > 0 &&
      PEM_write_bio_X509(cert_out.get(), certificate.get()) == 1 &&
      PEM_write_bio_PrivateKey(key_out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) ==
          1;
  if (made) return KeyPair{TextOf(cert_out.get()), TextOf(key_out.get())};
  const char* const reason = ERR_reason_error_string(ERR_get_error());
  return absl::InternalError(absl::StrCat("cannot create the certificate: ",
                                          reason == nullptr ? "unknown error" : reason));
}

std::optional<CertificateInfo> Examine(const std::string& pem, bool longest_lived) {
  const BioPtr in = Reader(pem);
  std::optional<CertificateInfo> result;
  while (const X509Ptr certificate = ReadCertificate(in.get())) {
    CertificateInfo info;
    std::array<char, kNameBytesMax * 4 + 1> name{};
    const int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate.get()),
                                               NID_commonName, name.data(), name.size());
    info.name.assign(name.data(), static_cast<size_t>(std::max(size, 0)));
    info.not_before_unix_s = UnixSeconds(X509_get0_notBefore(certificate.get()));
    info.not_after_unix_s = UnixSeconds(X509_get0_notAfter(certificate.get()));
    info.may_serve = (X509_get_extended_key_usage(certificate.get()) & XKU_SSL_SERVER) != 0;
    if (!longest_lived) return info;
    if (!result.has_value() || info.not_after_unix_s >= result->not_after_unix_s) result = info;
  }
  return result;
}

bool NamesHost(const std::string& pem, const std::string& host) {
  const X509Ptr certificate = ReadCertificate(Reader(pem).get());
  if (certificate == nullptr) return false;
  return IsIpAddress(host)
             ? X509_check_ip_asc(certificate.get(), host.c_str(), 0) == 1
             : X509_check_host(certificate.get(), host.data(), host.size(), 0, nullptr) == 1;
}

}  // namespace graphdb::security
