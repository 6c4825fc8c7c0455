#include "core/cluster/statement/query_error.h"

#include <optional>
#include <string>

#include "core/cluster/api/client_call.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/value/error.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster::statement {

v1::ClientResponse QueryError(const absl::Status& status, absl::string_view text) {
  const absl::Status rendered = cypher::RenderError(status, text);
  const std::optional<v1::ErrorReason> reason = cypher::ReasonOf(rendered);
  if (reason.has_value()) {
    v1::ClientResponse response =
        ErrorResponse(rendered.code(), *reason, std::string(rendered.message()));
    const cypher::Error error = cypher::ErrorOf(rendered).value_or(cypher::Error());
    response.mutable_error()->set_error_type(error.type);
    response.mutable_error()->set_error_detail(error.detail);
    response.mutable_error()->set_neo4j_code(error.neo4j_code);
    return response;
  }
  v1::ClientResponse response;
  response.set_last(true);
  *response.mutable_error() = txn::ToErrorInfo(rendered);
  return response;
}

}  // namespace graphdb::cluster::statement
