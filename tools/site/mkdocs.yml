# The look of the site. build_site.py supplies the pages and the navigation; run `tools/dev docs`.
site_name: GraphDB
docs_dir: ../../docs
use_directory_urls: false
strict: true
theme:
  name: material
  font: false  # The theme would load its fonts from another host.
  icon:
    logo: material/graph-outline
  features:
    - navigation.tabs
    - search.highlight
extra_css:
  - tools/site/site.css
extra_javascript:
  - tools/site/site.js
extra:
  generator: false
plugins:
  - search:
      # No dot: Debian 12's theme does not split queries there, and would miss holds.budget.
      separator: '[\s\-,()]+'
