cmake_minimum_required(VERSION 4.4)
include(cmake/Version.cmake)
project(redisctl VERSION ${REDISCTL_VERSION} LANGUAGES CXX
        DESCRIPTION "Inspect and change Redis and Valkey replication on Kubernetes and plain hosts")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(Settings)
include(Fortify)
include(Incremental)
include(Dependencies)
include(Folders)
configure_file(cmake/libraries.h.in generated/libraries.h @ONLY)
configure_file(cmake/version.h.in generated/version.h @ONLY)
file(GLOB_RECURSE settings_script lib/hook_settings.sh)
file(READ ${settings_script} hook_settings)
foreach(hook start_hook stop_hook hook_probe)
  file(GLOB_RECURSE script lib/${hook}.sh)
  file(READ ${script} ${hook})
  string(PREPEND ${hook} "${hook_settings}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script} ${settings_script})
  configure_file(cmake/${hook}.h.in generated/${hook}.h @ONLY)
endforeach()

# Code that waits for servers gains nothing from optimization, and -Og compiles in three quarters of the time of -Os.
# The units are sized so that two processors finish together: core and commands on one, changes and streams on the other.
redisctl_unit(core     OPTIMIZE -Os FOLDERS base output kube fleet model restore report)
redisctl_unit(changes  OPTIMIZE -Og USES_MODEL FOLDERS changes runner session rules observe health checks promotion recovery attachment failover doctor heal
                                                       guard sentinels password config drain rebuild drill supervisor)
redisctl_unit(commands OPTIMIZE -Og USES_MODEL FOLDERS migrate commands cli upgrade harden client_config)
redisctl_unit(streams  OPTIMIZE -O2 FOLDERS net redis storage backup_store backup data_diff)

set(commit_command ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${CMAKE_BINARY_DIR}/generated/commit.h -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
execute_process(COMMAND ${commit_command})
add_custom_target(redisctl_commit COMMAND ${commit_command} BYPRODUCTS generated/commit.h VERBATIM)
add_library(redisctl_main OBJECT cli/main.cpp)
add_dependencies(redisctl_main redisctl_commit)
target_include_directories(redisctl_main PRIVATE ${CMAKE_BINARY_DIR})
target_link_libraries(redisctl_main PRIVATE redisctl_libraries redisctl_settings)
# Of a template that several units instantiate, the linker keeps the first copy: that should be an optimized one.
set(REDISCTL_OPTIMIZED $<TARGET_OBJECTS:redisctl_streams> $<TARGET_OBJECTS:redisctl_core>)
set(REDISCTL_MAIN $<TARGET_OBJECTS:redisctl_main> ${REDISCTL_OPTIMIZED})

add_executable(redisctl ${REDISCTL_MAIN})
target_link_libraries(redisctl PRIVATE redisctl_code redisctl_settings)
include(Install)
include(Portable)
include(Packages)

option(REDISCTL_TESTS "Build the tests" ON)
if(REDISCTL_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
