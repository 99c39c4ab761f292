"""Shows progress, links and advice to the user while calls run."""
