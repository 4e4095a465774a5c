"""Seeded events on hardened releases under guards, and on Bitnami with Sentinel beside them."""
