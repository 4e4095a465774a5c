# Writes `sbom` in CycloneDX format: the Debian packages of the bundled libraries, and of those that are compiled in.
# It has no time and no serial number, so that two builds give the same file.
include(${CMAKE_CURRENT_LIST_DIR}/compiled_in.cmake)
set(packages ${bundled_packages} ${compiled_in_packages})
list(REMOVE_DUPLICATES packages)
list(SORT packages)
cmake_host_system_information(RESULT distribution QUERY DISTRIB_ID)
cmake_host_system_information(RESULT release QUERY DISTRIB_VERSION_ID)

function(read_field variable package field)
  execute_process(COMMAND dpkg-query --show "--showformat=\${${field}}" ${package} OUTPUT_VARIABLE value COMMAND_ERROR_IS_FATAL ANY)
  set(${variable} ${value} PARENT_SCOPE)
endfunction()

# Scanners choose the advisories by the operating system.
string(CONFIGURE [[{"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
  "metadata": {"component": {"type": "application", "name": "redisctl", "version": "@version@"}},
  "components": [{"type": "operating-system", "bom-ref": "distribution", "name": "@distribution@", "version": "@release@"}],
  "dependencies": [{"ref": "distribution", "dependsOn": []}]}]] document @ONLY)
foreach(package ${packages})
  read_field(name ${package} Package)
  read_field(package_version ${package} Version)
  read_field(architecture ${package} Architecture)
  # Debian's advisories name the source package and its version. Trivy reads them only from its own properties.
  read_field(source ${package} source:Package)
  read_field(source_version ${package} source:Version)
  set(purl "pkg:deb/${distribution}/${name}@${package_version}?arch=${architecture}&distro=${distribution}-${release}&upstream=${source}")
  string(REPLACE + %2B purl ${purl})
  string(CONFIGURE [[{"type": "library", "bom-ref": "@purl@", "name": "@name@", "version": "@package_version@", "purl": "@purl@",
    "properties": [{"name": "aquasecurity:trivy:SrcName", "value": "@source@"},
                   {"name": "aquasecurity:trivy:SrcVersion", "value": "@source_version@"}]}]] component @ONLY)
  string(JSON count LENGTH "${document}" components)
  string(JSON document SET "${document}" components ${count} "${component}")
  string(JSON document SET "${document}" dependencies 0 dependsOn ${count} "\"${purl}\"")
endforeach()
# The C++ runtime is the compiler's, which need not be a package of the distribution.
set(purl "pkg:generic/libstdc%2B%2B@${compiler_version}")
string(CONFIGURE [[{"type": "library", "name": "libstdc++", "version": "@compiler_version@", "purl": "@purl@"}]] component @ONLY)
string(JSON count LENGTH "${document}" components)
string(JSON document SET "${document}" components ${count} "${component}")
file(WRITE $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${sbom} "${document}\n")
