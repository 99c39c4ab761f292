"""What the user sees while calls run."""
