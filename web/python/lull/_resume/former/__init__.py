"""Readers for the journals of earlier releases. They convert what they find to today's records."""
