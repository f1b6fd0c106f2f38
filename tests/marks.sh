# Commits from which the tests count changes. Move each to a newer commit of `main` that has passed its command.
last_linted=0a169dde   # ./dev test: it lints the files that differ from this commit.
last_checked=0a169dde  # ./dev test feature: it runs the further phases of the folders that differ from this commit.
