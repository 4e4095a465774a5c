# What redisctl is measured against; `cmake --build … --target bench` builds it, tests/bench/run measures. Not a test: machines differ.
add_executable(bench_bare EXCLUDE_FROM_ALL bare.cpp)
target_link_libraries(bench_bare PRIVATE CURL::libcurl)

add_executable(bench_empty EXCLUDE_FROM_ALL empty.cpp)
target_link_options(bench_empty PRIVATE -Wl,--no-as-needed)
target_link_libraries(bench_empty PRIVATE CURL::libcurl OpenSSL::SSL OpenSSL::Crypto wslay PkgConfig::hiredis PkgConfig::libsodium PkgConfig::libzstd PkgConfig::zlib redisctl_cxx_libraries)

add_custom_target(bench DEPENDS bench_bare bench_empty redisctl)
