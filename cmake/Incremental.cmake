# What makes the rebuild after a small change fast. On in the dev preset.
option(REDISCTL_INCREMENTAL "Compile by directory with precompiled headers, and link fast" OFF)
if(NOT REDISCTL_INCREMENTAL)
  return()
endif()
include(DirectoryUnits)
target_link_options(redisctl_settings INTERFACE LINKER:--allow-multiple-definition)

if(REDISCTL_CCACHE)
  target_compile_options(redisctl_settings INTERFACE $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
endif()

# Enough for backtraces. Describing variables and types takes a quarter of the compiler's time.
target_compile_options(redisctl_settings INTERFACE -g1)

# Much of an object file is debug information, which the linker should not copy.
target_compile_options(redisctl_settings INTERFACE -gsplit-dwarf)

include(CheckLinkerFlag)
foreach(linker mold lld gold)
  check_linker_flag(CXX -fuse-ld=${linker} REDISCTL_HAS_${linker})
  if(REDISCTL_HAS_${linker})
    target_link_options(redisctl_settings INTERFACE -fuse-ld=${linker})
    break()
  endif()
endforeach()
