# Every library comes from the distribution; Debian 12's versions are the floor.
find_package(PkgConfig REQUIRED)
find_package(CLI11 2.1 REQUIRED)
find_package(fmt 9.1 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(CURL 7.88 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(yaml-cpp 0.7 REQUIRED)
# Debian 12's hiredis has a CMake config that names headers it does not ship; its .pc is right.
pkg_check_modules(hiredis REQUIRED IMPORTED_TARGET hiredis>=0.14)
pkg_check_modules(libsodium REQUIRED IMPORTED_TARGET libsodium>=1.0.18)
pkg_check_modules(libzstd REQUIRED IMPORTED_TARGET libzstd>=1.5)
pkg_check_modules(zlib REQUIRED IMPORTED_TARGET zlib>=1.2.13)
pkg_check_modules(pugixml REQUIRED IMPORTED_TARGET pugixml>=1.13)

# GCC 16's C++ runtime is newer than Debian's, so the program contains it. A shared C++ library would load a second
# runtime into the process, so those libraries are linked in too. A system that lacks their archives uses its own runtime.
add_library(redisctl_cxx_libraries INTERFACE)
find_library(YAML_CPP_ARCHIVE libyaml-cpp.a)
find_library(PUGIXML_ARCHIVE libpugixml.a)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND YAML_CPP_ARCHIVE AND PUGIXML_ARCHIVE)
  target_link_libraries(redisctl_cxx_libraries INTERFACE fmt::fmt-header-only ${YAML_CPP_ARCHIVE} ${PUGIXML_ARCHIVE})
  target_link_options(redisctl_cxx_libraries INTERFACE -static-libstdc++ -static-libgcc)
else()
  # Debian 12 calls the target yaml-cpp, Debian 13 yaml-cpp::yaml-cpp.
  target_link_libraries(redisctl_cxx_libraries INTERFACE fmt::fmt PkgConfig::pugixml
                        $<TARGET_NAME_IF_EXISTS:yaml-cpp> $<TARGET_NAME_IF_EXISTS:yaml-cpp::yaml-cpp>)
endif()

# wslay has a CMake config or a .pc file, depending on how it was built. Only the library's file name has the right version.
find_path(WSLAY_INCLUDE_DIR wslay/wslay.h REQUIRED)
find_library(WSLAY_LIBRARY wslay REQUIRED)
add_library(wslay UNKNOWN IMPORTED)
set_target_properties(wslay PROPERTIES IMPORTED_LOCATION ${WSLAY_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${WSLAY_INCLUDE_DIR})
file(REAL_PATH ${WSLAY_LIBRARY} wslay_file)
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+$" wslay_VERSION "${wslay_file}")

message(STATUS "redisctl ${PROJECT_VERSION} with CLI11 ${CLI11_VERSION}, fmt ${fmt_VERSION}, nlohmann-json ${nlohmann_json_VERSION}, "
               "libcurl ${CURL_VERSION_STRING}, OpenSSL ${OPENSSL_VERSION}, yaml-cpp ${yaml-cpp_VERSION}, wslay ${wslay_VERSION}, hiredis ${hiredis_VERSION}, libsodium ${libsodium_VERSION}, "
               "zstd ${libzstd_VERSION}, zlib ${zlib_VERSION}, pugixml ${pugixml_VERSION}")
