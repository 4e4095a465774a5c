# The library `redisctl_code`: all sources but main.cpp. tests/check_includes.py enforces which directory may include which.
if(REDISCTL_INCREMENTAL)
  # No archive: the linker would not take an edited file's object from it if the unit has the same symbols.
  add_library(redisctl_code INTERFACE)
  set(REDISCTL_CODE_SCOPE INTERFACE)
else()
  add_library(redisctl_code STATIC)
  set(REDISCTL_CODE_SCOPE PRIVATE)
endif()
add_library(redisctl_libraries INTERFACE)
target_link_libraries(redisctl_libraries INTERFACE redisctl_cxx_libraries nlohmann_json::nlohmann_json CLI11::CLI11 CURL::libcurl OpenSSL::SSL OpenSSL::Crypto wslay
                      PkgConfig::hiredis PkgConfig::libsodium PkgConfig::libzstd PkgConfig::zlib)
target_link_libraries(redisctl_code INTERFACE redisctl_libraries)

set(REDISCTL_LARGE_HEADERS <fmt/format.h> <nlohmann/json.hpp> <algorithm> <chrono> <expected> <filesystem> <functional> <map> <memory>
                           <optional> <set> <string> <vector>)

set(REDISCTL_MODEL_HEADERS <model/instance_state.h> <changes/plan/plan.h> <session/context.h>)

# redisctl_unit(NAME OPTIMIZE LEVEL [USES_MODEL] FOLDERS…): the folders that a unity build compiles as one translation unit.
# Most of the compiler's time goes to instances of std::vector, std::expected and nlohmann::json that every folder needs. A large unit compiles them once.
# USES_MODEL: most of its files include the data model, which is a third of their compile time, so the dev preset precompiles it.
function(redisctl_unit name)
  cmake_parse_arguments(arg "USES_MODEL" "OPTIMIZE" "FOLDERS" ${ARGN})
  add_library(redisctl_${name} OBJECT)
  foreach(folder ${arg_FOLDERS})
    file(GLOB directory LIST_DIRECTORIES true ${folder} lib/${folder} lib/*/${folder})
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${directory}/*.cpp)
    list(FILTER sources EXCLUDE REGEX "/main\\.cpp$")
    if(REDISCTL_INCREMENTAL)
      redisctl_directory_unit(redisctl_${name} ${folder} ${sources})
    else()
      target_sources(redisctl_${name} PRIVATE ${sources})
    endif()
  endforeach()
  set_target_properties(redisctl_${name} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
  target_include_directories(redisctl_${name} PRIVATE ${CMAKE_BINARY_DIR})
  target_link_libraries(redisctl_${name} PRIVATE redisctl_libraries redisctl_settings)
  target_compile_options(redisctl_${name} PRIVATE $<$<CONFIG:Release>:${arg_OPTIMIZE}>)
  # Instrumented code takes several times as long to optimize, so only the unit that handles the data is.
  if(REDISCTL_SANITIZE AND arg_OPTIMIZE STREQUAL -O2)
    target_compile_options(redisctl_${name} PRIVATE -O1)
  endif()
  if(REDISCTL_INCREMENTAL)
    target_precompile_headers(redisctl_${name} PRIVATE ${REDISCTL_LARGE_HEADERS})
    if(arg_USES_MODEL)
      target_precompile_headers(redisctl_${name} PRIVATE ${REDISCTL_MODEL_HEADERS})
    endif()
  endif()
  target_sources(redisctl_code ${REDISCTL_CODE_SCOPE} $<TARGET_OBJECTS:redisctl_${name}>)
endfunction()
