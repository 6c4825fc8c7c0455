// MemoryBudget: the memory that all requests of a node may hold together.
#pragma once
