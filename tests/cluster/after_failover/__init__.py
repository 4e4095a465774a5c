"""A failover on a stock chart, the ordinary events that follow it, and an account of every acknowledged write."""
