find_package(doctest 2.4 REQUIRED)
include(doctest)
find_package(Python3 3.11 REQUIRED COMPONENTS Interpreter)

# Those that read files of the project.
set_source_files_properties(unit/topology_documented_test.cpp unit/upgrade_stored_test.cpp PROPERTIES COMPILE_DEFINITIONS REDISCTL_SOURCES="${CMAKE_SOURCE_DIR}")

# Each file of tests is compiled by itself, so that each can have helpers with the same short names. The headers that all of them read are
# compiled once, and so is the program around them.
set(CMAKE_UNITY_BUILD OFF)
add_library(unit_main OBJECT support/doctest_main.cpp support/unit_headers.cpp)
target_link_libraries(unit_main PRIVATE redisctl_settings fmt::fmt nlohmann_json::nlohmann_json)
target_include_directories(unit_main SYSTEM PRIVATE /usr/include/doctest)
target_compile_options(unit_main PRIVATE -O0)
target_precompile_headers(unit_main PRIVATE <doctest.h> <fmt/format.h> <nlohmann/json.hpp> <chrono> <functional> <map> <memory> <optional>
                          <string> <vector>)
# It defines doctest's own code before it includes it.
set_source_files_properties(support/doctest_main.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)

# Unit tests: one program a folder, so that a change of topology/ builds no tests of kube/.
function(redisctl_unit_tests folder)
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${folder}_*_test.cpp)
  if(sources)
    add_executable(unit_${folder} ${sources})
    target_link_libraries(unit_${folder} PRIVATE unit_main redisctl_${folder} redisctl_settings nlohmann_json::nlohmann_json ${ARGN})
    target_include_directories(unit_${folder} SYSTEM PRIVATE /usr/include/doctest)
    # What is tested is optimised, as it ships; the tests themselves are compiled in two thirds of the time without.
    target_compile_options(unit_${folder} PRIVATE -O0)
    target_precompile_headers(unit_${folder} REUSE_FROM unit_main)
    # A name that the filter does not find (`;` ends it for CMake), or a test that checks nothing, is no success.
    doctest_discover_tests(unit_${folder} TEST_PREFIX "unit/${folder}: " PROPERTIES LABELS unit
                           FAIL_REGULAR_EXPRESSION "cases:.*[^0-9]0.[|]")
  endif()
endfunction()

foreach(folder base net redis output kube fleet topology operations health backup changes failover repair upgrade migrate drill report client_config commands cli)
  redisctl_unit_tests(${folder})
endforeach()

# tests/run leaves out what is labelled `long` (half a minute and more beside other tests), and `apart`: only in a network of its own
# may an example of the documents be run.
set(REDISCTL_LONG_TESTS
  redis/test_backup_aof redis/test_backup_config redis/test_restore_config redis/test_upgrade
  kube/test_delete_check kube/test_faults_api kube/test_faults_guard kube/test_faults_tunnels kube/test_reach kube/test_snapshot kube/test_snapshot_restore kube/test_upgrade_manifests
  failover/test_heal_messes failover/test_heal_split failover/test_links failover/test_restore_aof failover/test_restore_faults
  failover/test_migrate failover/test_drill failover/test_drill_ends failover/test_drill_guards failover/test_drill_truth
  failover/test_restore_resume failover/test_sentinel_ahead failover/test_sentinel_coordinated failover/test_sentinel_emergency
  failover/test_sentinel_hold failover/test_sentinel_reset failover/test_tools failover/test_two_tools failover/test_versions)
# These take a minute and more, and so begin first: nobody waits for one alone at the end.
set(REDISCTL_FIRST_TESTS
  failover/test_chaos failover/test_heal_messes failover/test_heal_split failover/test_restore_aof failover/test_restore_resume
  failover/test_sentinel_ahead failover/test_sentinel_emergency failover/test_sentinel_switch failover/test_walk redis/test_backup)
function(redisctl_label test)
  if(test IN_LIST REDISCTL_FIRST_TESTS)
    set_tests_properties(${test} PROPERTIES COST 60)
  endif()
  list(FIND REDISCTL_LONG_TESTS ${test} found)
  if(NOT found EQUAL -1)
    list(APPEND ARGN long)
  endif()
  set_tests_properties(${test} PROPERTIES LABELS "${ARGN}")
endfunction()

add_subdirectory(fuzz)
add_subdirectory(redis)
add_subdirectory(kube)
add_subdirectory(failover)
add_subdirectory(terminal)
add_subdirectory(bench)
# What is made with sanitizers is not packed.
if(NOT REDISCTL_SANITIZE)
  add_subdirectory(packages)
endif()

add_test(NAME includes COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/check_includes.py ${CMAKE_SOURCE_DIR})

# The modules share one cluster, so they are one test; it has the machine for itself.
add_test(NAME cluster COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/cluster/run)
set_tests_properties(cluster PROPERTIES LABELS cluster TIMEOUT 3600 RUN_SERIAL TRUE SKIP_RETURN_CODE 125
                     ENVIRONMENT "REDISCTL=$<TARGET_FILE:redisctl>;REDISCTL_DYING=$<TARGET_FILE:dying>")
