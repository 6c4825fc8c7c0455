class Cache {
  void Clear();
};
const Spec* Find(int id);
