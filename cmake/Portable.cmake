# The program of the tarball: the same objects, linked to look for every library but glibc in ../lib/redisctl.
# DT_RPATH, unlike DT_RUNPATH, also applies to the libraries that those need.
add_executable(redisctl_portable EXCLUDE_FROM_ALL ${REDISCTL_MAIN})
set_target_properties(redisctl_portable PROPERTIES OUTPUT_NAME redisctl RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/portable
                      BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "$ORIGIN/../lib/redisctl")
target_link_libraries(redisctl_portable PRIVATE redisctl_code redisctl_settings)
target_link_options(redisctl_portable PRIVATE LINKER:--disable-new-dtags)

install(TARGETS redisctl_portable COMPONENT portable EXCLUDE_FROM_ALL)
install(CODE "set(program \"$<TARGET_FILE:redisctl_portable>\")\nset(licenses ${CMAKE_INSTALL_DOCDIR}/licenses)" COMPONENT portable EXCLUDE_FROM_ALL)
install(SCRIPT cmake/bundle.cmake COMPONENT portable EXCLUDE_FROM_ALL)
install(CODE "set(version ${PROJECT_VERSION})\nset(compiler_version ${CMAKE_CXX_COMPILER_VERSION})\nset(sbom ${CMAKE_INSTALL_DOCDIR}/sbom.cdx.json)" COMPONENT portable EXCLUDE_FROM_ALL)
install(SCRIPT cmake/sbom.cmake COMPONENT portable EXCLUDE_FROM_ALL)
