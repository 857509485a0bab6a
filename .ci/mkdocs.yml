# The manual as a web site. `.ci/site` builds it.
site_name: Weir
docs_dir: ../docs
site_dir: ../.build/site
theme:
  name: readthedocs
  # The theme would load the highlighter from another server.
  highlightjs: false
extra_css:
  - tables.css
plugins:
  - search
hooks:
  - mkdocs_hooks.py
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
