# The toolchain of the presets that need Clang. It takes the first of these versions that is installed, and
# otherwise the system's `clang`. `./dev` reads the list too, and installs the first one that the system offers.
set(coney_clang_versions 19 20 21 18)
list(TRANSFORM coney_clang_versions PREPEND clang- OUTPUT_VARIABLE c_names)
list(TRANSFORM coney_clang_versions PREPEND clang++- OUTPUT_VARIABLE cxx_names)
find_program(CMAKE_C_COMPILER NAMES ${c_names} clang REQUIRED)
find_program(CMAKE_CXX_COMPILER NAMES ${cxx_names} clang++ REQUIRED)
