"""A worker fails under several systems, and a user follows only the hints that redisctl prints."""
