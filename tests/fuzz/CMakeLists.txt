# Every parser that eats bytes from elsewhere has a target here: NAME_fuzz.cpp, with examples in corpus/NAME/ and its folder in this table.
set(fuzzed_folders
  resp:redis info:redis sentinel:redis monitor:redis rdb:redis commands:redis translation:redis
  websocket:net
  kubeconfig:kube credentials:kube objects:kube
  haproxy:client_config
  jsonpath:output)

option(REDISCTL_FUZZ "Build the fuzz targets for libFuzzer (clang only) instead of the plain driver" OFF)
if(REDISCTL_FUZZ)
  if(NOT CMAKE_CXX_COMPILER_ID MATCHES Clang)
    message(FATAL_ERROR "REDISCTL_FUZZ needs clang and its runtime (libclang-rt-NN-dev)")
  endif()
  # libFuzzer is led by what the code of the folders does, so that code counts too.
  target_compile_options(redisctl_settings INTERFACE -fsanitize=fuzzer-no-link)
endif()

if(NOT REDISCTL_FUZZ)
  add_library(fuzz_driver OBJECT driver.cpp)
  target_link_libraries(fuzz_driver PRIVATE redisctl_settings fmt::fmt)
endif()

file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cpp)
foreach(source ${targets})
  cmake_path(GET source STEM target)
  string(REGEX REPLACE "_fuzz$" "" name ${target})
  string(REGEX MATCH "(^|;)${name}:([a-z_]+)" found "${fuzzed_folders}")
  if(NOT found)
    message(FATAL_ERROR "tests/fuzz/CMakeLists.txt: name the folder that ${target}.cpp tests in the table fuzzed_folders")
  endif()
  set(folder ${CMAKE_MATCH_2})
  add_executable(fuzz_${name} ${source})
  target_link_libraries(fuzz_${name} PRIVATE redisctl_${folder} redisctl_settings)
  set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
  if(REDISCTL_FUZZ)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz/${name} COMMAND fuzz_${name} -seed=1 -max_total_time=1 ${CMAKE_CURRENT_BINARY_DIR}/found-${name} ${corpus})
    file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/found-${name})
  else()
    target_link_libraries(fuzz_${name} PRIVATE fuzz_driver)
    add_test(NAME fuzz/${name} COMMAND fuzz_${name} --seed 1 --seconds 1 ${corpus})
  endif()
  set_tests_properties(fuzz/${name} PROPERTIES LABELS fuzz TIMEOUT 60)
endforeach()
