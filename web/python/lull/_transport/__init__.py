"""Finds and talks to the gateway, the helper process that connects Python to Lull's site."""
