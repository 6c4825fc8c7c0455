// A run that takes more and more memory ends as a failure that says so, before the
// machine kills some process of its choice.
//
// Of a whole process, for good; one thread.
#pragma once

#include <cstdint>
#include <string>

namespace graphdb::sim {

// Thirty times what the largest run of the default swarm takes.
inline constexpr uint32_t kRunMemoryMbMax = 2'048;

// The first allocation beyond `mb_max` calls `end`, which may allocate again and
// doesn't return. Nothing where the address sanitizer has reserved all of it.
void LimitMemory(uint32_t mb_max, void (*end)());

// What is said of such a run, whose oracle is `memory`.
std::string MemoryMessage(uint32_t mb_max = kRunMemoryMbMax);

}  // namespace graphdb::sim
