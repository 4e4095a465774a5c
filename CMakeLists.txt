cmake_minimum_required(VERSION 3.25)
project(redisctl VERSION 0.1.0 LANGUAGES CXX
        DESCRIPTION "See and change Redis and Valkey master/replica systems on Kubernetes and plain hosts")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
include(GNUInstallDirs)
include(Settings)
include(Dependencies)
include(Folders)
configure_file(cmake/libraries.h.in generated/libraries.h @ONLY)

# The folders and the one direction of arrows: each may include itself and what stands behind it.
redisctl_folder(base          LIBRARIES fmt::fmt)
redisctl_folder(net           FAST FOLDERS base LIBRARIES CURL::libcurl OpenSSL::SSL wslay)
redisctl_folder(redis         FAST FOLDERS base LIBRARIES PkgConfig::hiredis)
redisctl_folder(output        FOLDERS base LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(kube          FOLDERS base net LIBRARIES nlohmann_json::nlohmann_json ${YAML_CPP_TARGET} OpenSSL::Crypto)
redisctl_folder(fleet         FOLDERS base net redis kube)
redisctl_folder(topology      FOLDERS base redis kube fleet)
redisctl_folder(locks         FOLDERS base kube)
redisctl_folder(operations    FOLDERS base net redis kube fleet topology locks LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(session       FOLDERS base net redis output kube fleet topology operations LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(health        FOLDERS base redis kube fleet topology operations session)
redisctl_folder(backup        FAST FOLDERS base redis output kube fleet topology session
                              LIBRARIES nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::libsodium)
redisctl_folder(changes       FOLDERS base output operations session backup LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(failover      FOLDERS base redis kube topology operations session health changes LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(repair        FOLDERS base net redis kube fleet topology operations session health changes failover
                              LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(restore       FOLDERS base redis output kube fleet topology operations session backup changes
                              LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(upgrade       FOLDERS base net redis output kube fleet topology operations session health backup changes failover repair
                              LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(migrate       FOLDERS base net redis topology operations session health changes failover)
redisctl_folder(client_config FOLDERS base net redis topology session)
redisctl_folder(config        FOLDERS base redis kube fleet operations session changes)
redisctl_folder(drill         FOLDERS base net redis kube fleet topology operations session health backup changes failover config
                              LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(report        FOLDERS base redis output fleet topology operations session changes LIBRARIES nlohmann_json::nlohmann_json)
redisctl_folder(commands      FOLDERS repair restore upgrade migrate drill config report client_config LIBRARIES nlohmann_json::nlohmann_json)
target_include_directories(redisctl_commands PRIVATE ${CMAKE_BINARY_DIR})
redisctl_folder(cli           FOLDERS commands LIBRARIES CLI11::CLI11 ${YAML_CPP_TARGET})

add_executable(redisctl cli/main.cpp)
target_link_libraries(redisctl PRIVATE redisctl_cli redisctl_settings)
include(Install)
include(Portable)
include(Packages)

option(REDISCTL_TESTS "Build the tests" ON)
if(REDISCTL_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
