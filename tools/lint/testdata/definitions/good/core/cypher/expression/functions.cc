const Spec* Find(int id) { return nullptr; }
void Cache::Clear() {}
