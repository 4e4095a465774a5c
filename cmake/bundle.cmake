# Installs the libraries that `program` needs, except glibc, and the copyright file of each one's Debian package.
# Leaves the names of those packages in `bundled_packages`, for sbom.cmake.
include(${CMAKE_CURRENT_LIST_DIR}/compiled_in.cmake)
foreach(package ${compiled_in_packages})
  install_copyright(${package} $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${licenses})
endforeach()

file(GET_RUNTIME_DEPENDENCIES EXECUTABLES ${program} RESOLVED_DEPENDENCIES_VAR libraries
     PRE_EXCLUDE_REGEXES "^ld-" "^lib(c|m|dl|rt|pthread|resolv)\\.so")
foreach(library ${libraries})
  get_filename_component(soname ${library} NAME)
  file(REAL_PATH ${library} file)
  # As a file under its soname, because krew unpacks no links.
  file(INSTALL ${file} DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/redisctl RENAME ${soname})
  get_filename_component(name ${file} NAME)
  # A machine that cross-compiles has the library for two architectures.
  string(REGEX MATCH "[a-z0-9_]+-linux-[a-z]+" multiarch ${file})
  execute_process(COMMAND dpkg-query --search *${multiarch}*/${name} OUTPUT_VARIABLE owner COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "^[^:]+" package "${owner}")
  string(REGEX MATCH "^[^:]+(:[a-z0-9]+)?" package_with_architecture "${owner}")
  list(APPEND bundled_packages ${package_with_architecture})
  install_copyright(${package} $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${licenses})
endforeach()
