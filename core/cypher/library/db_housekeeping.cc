// The procedures that Neo4j's tools call around their real work. Most have nothing to do here.
#include <optional>
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

constexpr int64_t kRoutingTableSeconds = 10;

template <bool kSets>
Task<absl::Status> TransactionMetadata(ProcedureCall& call) {
  TransactionCommands* const transactions = call.options().transactions;
  if (transactions == nullptr) co_return NotSupported(kNoOffset, "metadata in this context");
  std::optional<DatumMap> replacement;
  if (kSets) replacement = call[0].map();
  GRAPHDB_CO_ASSIGN_OR_RETURN(DatumMap metadata, co_await transactions->Metadata(replacement));
  co_return kSets ? absl::OkStatus() : call.Yield({Datum::Map(std::move(metadata))});
}

Task<absl::Status> OwnRoutingTable(ProcedureCall& call) {
  const ServerInfo* const server = call.options().server;
  if (server == nullptr) co_return NotSupported(kNoOffset, "routing in this context");
  const auto given = call[0].map().find("address");
  const Datum address = given != call[0].map().end() ? given->second : Text(server->address);
  DatumList servers;
  for (const char* const role : {"WRITE", "READ", "ROUTE"}) {
    servers.push_back(Datum::Map({{"addresses", Datum::List({address})}, {"role", Text(role)}}));
  }
  co_return call.Yield({Datum::Integer(kRoutingTableSeconds), Datum::List(std::move(servers))});
}

constexpr absl::string_view kNoDictionary = "Does nothing, because names need not be registered.";

constexpr BuiltinProcedure kHousekeepingProcedures[] = {
    {"db.clearQueryCaches() :: (value :: STRING)", ProcedureMode::kDbms,
     "Does nothing, because plans are renewed whenever indexes or counts change.",
     "RETURN 'The cached plans are current.'", kRepeatable},
    {"db.createLabel(newLabel :: STRING)", ProcedureMode::kWrite, kNoDictionary, "FINISH"},
    {"db.createProperty(newProperty :: STRING)", ProcedureMode::kWrite, kNoDictionary, "FINISH"},
    {"db.createRelationshipType(newRelationshipType :: STRING)", ProcedureMode::kWrite,
     kNoDictionary, "FINISH"},
    {"db.prepareForReplanning(timeOutSeconds = 300 :: INTEGER)", ProcedureMode::kRead,
     "The same as db.clearQueryCaches, without a result.", "FINISH", kRepeatable},
    {"dbms.clientConfig() :: (name :: STRING, description :: STRING, value :: STRING, dynamic :: "
     "BOOLEAN)",
     ProcedureMode::kDbms, "The same as dbms.listConfig.",
     "SHOW SETTINGS YIELD name, description, value, isDynamic RETURN name, description, value, "
     "isDynamic",
     kAsksServer},
    {"dbms.queryJmx(query :: STRING) :: (name :: STRING, description :: STRING, attributes :: MAP)",
     ProcedureMode::kDbms, "Yields no rows, because there is no Java virtual machine.",
     "UNWIND [] AS bean RETURN bean AS name, bean AS description, bean AS attributes", kRepeatable},
    {"dbms.routing.getRoutingTable(context :: MAP, database = null :: STRING | NULL) :: (ttl :: "
     "INTEGER, servers :: LIST<MAP>)",
     ProcedureMode::kDbms,
     "Names this node for every role. Drivers get all nodes through Bolt's own request.",
     OwnRoutingTable, kAsksServer},
    {"tx.getMetaData() :: (metadata :: MAP)", ProcedureMode::kDbms,
     "Returns the metadata of the transaction.", TransactionMetadata<false>, kAsksServer},
    {"tx.setMetaData(data :: MAP)", ProcedureMode::kDbms,
     "Replaces the metadata of the transaction, which SHOW TRANSACTIONS displays.",
     TransactionMetadata<true>, kAsksServer},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> HousekeepingProcedures() {
  return library::kHousekeepingProcedures;
}

}  // namespace graphdb::cypher
