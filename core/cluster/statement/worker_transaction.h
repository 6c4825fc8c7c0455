// WorkerTransaction: lets a statement on a worker use its transaction.
#pragma once
