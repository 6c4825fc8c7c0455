// The search rejects a word that begins with two hyphens, so a flag is searched for without them.
document.querySelector('.md-search__input').addEventListener('input', ({ target }) => {
  const query = target.value.replace(/(^|\s)--(?=\w)/g, '$1');
  if (query !== target.value) target.value = query;
});
