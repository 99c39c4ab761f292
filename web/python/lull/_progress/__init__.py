"""Shows progress and links to the user while calls run."""
