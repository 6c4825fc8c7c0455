// A plugin for clang 19 that lets a program observe and force the conditions of core.
//
// It runs before any optimization, and gives each condition and each function a record in the
// section `graphdb_conditions`; sim/tool/conditions.h has the layout. A condition with the value V
// then sets seen[V], and continues with outcome[V]. Checks, mutants, probes and buggify sites are
// left alone, and so are the branches that the compiler adds for coroutines and destructors.
//
// Clang's coverage counters cannot force a condition, and guards in a copy of the sources would
// need a parser for C++. The plugin recognizes conditions by the names that clang gives to basic
// blocks, so pass_test must pass with each new version of clang.
#include <llvm/IR/DebugInfoMetadata.h>
#include <llvm/IR/IRBuilder.h>
#include <llvm/IR/InstIterator.h>
#include <llvm/IR/Module.h>
#include <llvm/Passes/PassBuilder.h>
#include <llvm/Passes/PassPlugin.h>

#include <fstream>
#include <initializer_list>
#include <map>
#include <string>
#include <vector>

namespace {

bool StartsWithAny(llvm::StringRef text, std::initializer_list<const char*> prefixes) {
  return llvm::any_of(prefixes, [text](const char* prefix) { return text.starts_with(prefix); });
}

// Clang names a block after the construct that it belongs to.
bool IsLoopBody(const llvm::BasicBlock* block) {
  return StartsWithAny(block->getName(), {"for.body", "while.body", "do.body"});
}

bool FollowsTrue(const llvm::BasicBlock* block) {
  return IsLoopBody(block) ||
         StartsWithAny(block->getName(), {"if.then", "land.lhs.true", "land.rhs", "cond.true"});
}

bool FollowsFalse(const llvm::BasicBlock* block) {
  return StartsWithAny(block->getName(), {"if.else", "lor.lhs.false", "lor.rhs", "cond.false"});
}

struct Condition {
  llvm::Use* use;
  llvm::Instruction* insert_before;
  bool negated = false;  // For `!x`, clang tests x and exchanges the targets.
  bool loop = false;
};

void AddConditions(llvm::Instruction& instruction, std::vector<Condition>* conditions) {
  if (auto* branch = llvm::dyn_cast<llvm::BranchInst>(&instruction)) {
    if (!branch->isConditional()) return;
    const llvm::BasicBlock* first = branch->getSuccessor(0);
    const llvm::BasicBlock* second = branch->getSuccessor(1);
    const bool plain = FollowsTrue(first) || FollowsFalse(second);
    if (!plain && !FollowsTrue(second) && !FollowsFalse(first)) return;
    conditions->push_back(
        {&branch->getOperandUse(0), branch, !plain, IsLoopBody(first) || IsLoopBody(second)});
  } else if (auto* select = llvm::dyn_cast<llvm::SelectInst>(&instruction)) {
    if (!select->getName().starts_with("cond")) return;
    conditions->push_back({&select->getOperandUse(0), select});
  } else if (auto* phi = llvm::dyn_cast<llvm::PHINode>(&instruction)) {
    // The last operand of && or || has no branch if the result is used as a value.
    if (!StartsWithAny(phi->getParent()->getName(), {"land.end", "lor.end"})) return;
    for (llvm::Use& use : phi->incoming_values()) {
      conditions->push_back({&use, phi->getIncomingBlock(use)->getTerminator()});
    }
  }
}

class Instrumenter {
 public:
  explicit Instrumenter(llvm::Module& module) : module_(module), builder_(module.getContext()) {}

  void Instrument(llvm::Function& function) {
    const llvm::DISubprogram* source = function.getSubprogram();
    if (source == nullptr || !PathOf(source).starts_with("core/")) return;
    std::vector<Condition> conditions;
    for (llvm::Instruction& instruction : llvm::instructions(function)) {
      AddConditions(instruction, &conditions);
    }
    std::map<std::string, int> count_at;
    for (const Condition& condition : conditions) {
      const auto* value = llvm::dyn_cast<llvm::Instruction>(condition.use->get());
      if (value == nullptr || !value->getType()->isIntegerTy(1)) continue;
      const llvm::DILocation* at = value->getDebugLoc();
      if (at == nullptr || at->getLine() == 0) at = condition.insert_before->getDebugLoc();
      if (at == nullptr || !IsProductCode(at)) continue;
      const std::string place = PlaceOf(at->getScope(), at->getLine(), at->getColumn());
      const std::string number = std::to_string(++count_at[place]);
      Route(condition, RecordOf(place + (condition.loop ? ":loop" : ":if") + number));
    }
    if (source->isArtificial() || source->getLine() == 0) return;
    builder_.SetInsertPoint(function.getEntryBlock().getFirstNonPHIOrDbgOrAlloca());
    builder_.CreateStore(builder_.getInt8(1),
                         ByteOf(RecordOf(PlaceOf(source, source->getLine(), 0) + ":entry"), kSeen,
                                builder_.getTrue()));
  }

 private:
  static constexpr int kSeen = 1, kOutcome = 2;  // fields of a record

  static llvm::StringRef PathOf(const llvm::DIScope* scope) {
    llvm::StringRef path = scope->getFilename();
    path.consume_front("./");
    return path;
  }

  static std::string PlaceOf(const llvm::DIScope* scope, unsigned line, unsigned column) {
    return PathOf(scope).str() + ":" + std::to_string(line) + ":" + std::to_string(column);
  }

  // All code of a macro has the location of the macro's name.
  bool IsProductCode(const llvm::DILocation* at) {
    const auto [entry, fresh] = lines_.try_emplace(PathOf(at->getScope()).str());
    std::vector<std::string>& lines = entry->second;
    if (fresh) {
      std::ifstream file(entry->first);
      for (std::string line; std::getline(file, line);) lines.push_back(line);
    }
    if (at->getLine() == 0 || at->getLine() > lines.size() || at->getColumn() == 0) return false;
    const llvm::StringRef text =
        llvm::StringRef(lines[at->getLine() - 1]).substr(at->getColumn() - 1);
    return !StartsWithAny(text.ltrim('!'), {"GRAPHDB_CHECK", "GRAPHDB_MUTANT", "GRAPHDB_BUGGIFY",
                                            "GRAPHDB_COVER", "CostlyChecksEnabled"});
  }

  // The instantiations of a template, and the copies of an inline function, share one record.
  llvm::GlobalVariable* RecordOf(const std::string& name) {
    const std::string symbol = "graphdb.condition." + name;
    if (llvm::GlobalVariable* known = module_.getNamedGlobal(symbol)) return known;
    const auto bytes = [this](uint8_t if_false, uint8_t if_true) {
      const uint8_t values[] = {if_false, if_true};
      return llvm::ConstantDataArray::get(module_.getContext(), values);
    };
    llvm::Constant* initial = llvm::ConstantStruct::getAnon(
        {builder_.CreateGlobalString(name, "", 0, &module_), bytes(0, 0), bytes(0, 1)});
    auto* record = new llvm::GlobalVariable(module_, initial->getType(), /*isConstant=*/false,
                                            llvm::GlobalValue::LinkOnceODRLinkage, initial, symbol);
    record->setComdat(module_.getOrInsertComdat(symbol));
    record->setVisibility(llvm::GlobalValue::HiddenVisibility);
    record->setSection("graphdb_conditions");
    record->setAlignment(llvm::Align(8));
    return record;
  }

  llvm::Value* ByteOf(llvm::GlobalVariable* record, int field, llvm::Value* value) {
    return builder_.CreateInBoundsGEP(record->getValueType(), record,
                                      {builder_.getInt32(0), builder_.getInt32(field),
                                       builder_.CreateZExt(value, builder_.getInt64Ty())});
  }

  void Route(const Condition& condition, llvm::GlobalVariable* record) {
    builder_.SetInsertPoint(condition.insert_before);
    const auto as_written = [&](llvm::Value* value) {
      return condition.negated ? builder_.CreateNot(value) : value;
    };
    llvm::Value* value = as_written(condition.use->get());
    builder_.CreateStore(builder_.getInt8(1), ByteOf(record, kSeen, value));
    llvm::Value* outcome =
        builder_.CreateLoad(builder_.getInt8Ty(), ByteOf(record, kOutcome, value));
    condition.use->set(as_written(builder_.CreateIsNotNull(outcome)));
  }

  llvm::Module& module_;
  llvm::IRBuilder<> builder_;
  std::map<std::string, std::vector<std::string>> lines_;  // by the path of a source file
};

struct ConditionPass : llvm::PassInfoMixin<ConditionPass> {
  static llvm::PreservedAnalyses run(llvm::Module& module, llvm::ModuleAnalysisManager&) {
    Instrumenter instrumenter(module);
    for (llvm::Function& function : module) {
      if (!function.isDeclaration()) instrumenter.Instrument(function);
    }
    return llvm::PreservedAnalyses::none();
  }
  static bool isRequired() { return true; }
};

}  // namespace

extern "C" llvm::PassPluginLibraryInfo llvmGetPassPluginInfo() {
  return {LLVM_PLUGIN_API_VERSION, "graphdb-conditions", "1", [](llvm::PassBuilder& builder) {
            builder.registerPipelineStartEPCallback(
                [](llvm::ModulePassManager& passes, llvm::OptimizationLevel) {
                  passes.addPass(ConditionPass());
                });
          }};
}
