# Commits from which the tests count changes. Move each to a newer commit of `main` that has passed its command.
last_linted=cece86b0   # ./dev test: it lints the files that differ from this commit.
last_checked=cece86b0  # ./dev test feature: it runs the further phases of the folders that differ from this commit.
