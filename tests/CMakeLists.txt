find_package(doctest 2.4 REQUIRED)
include(doctest)
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

add_subdirectory(bench)

# Test code is not optimized, and its large headers are compiled once. The code under test is compiled as it ships.
set(CMAKE_UNITY_BUILD_OF_PROGRAM ${CMAKE_UNITY_BUILD})
set(CMAKE_UNITY_BUILD OFF)
add_compile_options(-O0)
add_library(test_headers OBJECT support/unit_headers.cpp)
target_link_libraries(test_headers PRIVATE redisctl_libraries redisctl_settings)
target_precompile_headers(test_headers PRIVATE <fmt/format.h> <nlohmann/json.hpp> <tl/expected.hpp> <algorithm> <chrono> <filesystem> <functional>
                          <map> <memory> <optional> <set> <string> <vector>)
function(redisctl_test_program name)
  add_executable(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE redisctl_code redisctl_settings)
  target_precompile_headers(${name} REUSE_FROM test_headers)
endfunction()

# redisctl_python_test(NAME LAYER LABEL ARGUMENT…): a ctest entry for `tests/LAYER/run ARGUMENT…`.
function(redisctl_python_test name layer label)
  add_test(NAME ${name} COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/${layer}/run ${ARGN})
  set(environment REDISCTL=$<TARGET_FILE:redisctl> REDISCTL_DYING=$<TARGET_FILE:dying> KUBE_CALLS=$<TARGET_FILE:kube_calls>
                  REDISCTL_BUILD=${CMAKE_BINARY_DIR} REDISCTL_TEST_SUITE=${name})
  set_tests_properties(${name} PROPERTIES LABELS ${label} TIMEOUT 900 SKIP_RETURN_CODE 125 ENVIRONMENT "${environment}")
  if(layer STREQUAL cluster)
    # A kubelet that waits for the processor takes healthy pods for dead ones.
    set_tests_properties(${name} PROPERTIES TIMEOUT 3600 RUN_SERIAL TRUE)
  elseif(layer MATCHES "^(network|clients)$")
    # Each of these fills the machine by itself.
    set_tests_properties(${name} PROPERTIES TIMEOUT 10800 RUN_SERIAL TRUE)
  endif()
endfunction()

redisctl_test_program(parse_hints support/parse_hints.cpp)
add_subdirectory(unit)
add_subdirectory(fuzz)
add_subdirectory(kube)
add_subdirectory(failover)

add_test(NAME includes COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/check_includes.py ${CMAKE_SOURCE_DIR})
set_tests_properties(includes PROPERTIES LABELS unit)

# One entry for each module, labelled with its layer. A build with sanitizers is not packed.
set(layers harness redis kube failover mutation network clients terminal)
if(NOT REDISCTL_SANITIZE)
  list(APPEND layers packages)
endif()
foreach(layer ${layers})
  file(GLOB modules CONFIGURE_DEPENDS ${layer}/test_*.py)
  foreach(module ${modules})
    cmake_path(GET module STEM name)
    redisctl_python_test(${layer}/${name} ${layer} ${layer} ${name})
    # A module that runs several tests at a time takes as many of ctest's slots. An overloaded machine fails tests, and nothing retries those.
    file(STRINGS ${module} at_once REGEX "^AT_ONCE = ")
    if(at_once MATCHES "[0-9]+")
      set_tests_properties(${layer}/${name} PROPERTIES PROCESSORS ${CMAKE_MATCH_0})
    endif()
  endforeach()
endforeach()
# The cluster's modules share one Kubernetes, so they are one entry.
redisctl_python_test(cluster cluster cluster)

# The lists in tiers/ add a label to a module's entry, or an entry for a single class or test. Their order is the order in which ctest starts them.
foreach(tier quick core)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tiers/${tier}.txt)
  file(STRINGS tiers/${tier}.txt entries REGEX "^[a-z]+/")
  list(LENGTH entries cost)
  set(in_cluster)
  foreach(entry ${entries})
    cmake_path(GET entry PARENT_PATH layer)
    cmake_path(GET entry FILENAME name)
    if(layer STREQUAL cluster)
      list(APPEND in_cluster ${name})
      continue()
    elseif(TEST ${entry})
      set_property(TEST ${entry} APPEND PROPERTY LABELS ${tier})
    else()
      redisctl_python_test(${entry} ${layer} ${tier} ${name})
    endif()
    set_tests_properties(${entry} PROPERTIES COST ${cost})
    math(EXPR cost "${cost} - 1")
  endforeach()
  if(in_cluster)
    redisctl_python_test(cluster/${tier} cluster ${tier}-cluster ${in_cluster})
    set_property(TEST cluster/${tier} APPEND PROPERTY ENVIRONMENT REDISCTL_TEST_ADDONS=operator)
  endif()
endforeach()
