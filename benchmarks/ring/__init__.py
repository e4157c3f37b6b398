"""Benchmarks of the hash ring."""
