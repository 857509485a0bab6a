"""The files that come with the package: inside it in a wheel, else in the checkout."""

import os

_PACKAGE = os.path.dirname(os.path.abspath(__file__))


def _find(packaged: str, in_checkout: str) -> str:
    path = os.path.join(_PACKAGE, packaged)
    return path if os.path.exists(path) else os.path.normpath(os.path.join(_PACKAGE, "../../../..", in_checkout))


def library_path() -> str:
    return os.environ.get("WEIR_LIBRARY") or _find("libweir.so", ".build/wheel/libweir.so")


def examples_dir() -> str:
    return _find("examples", "examples")


def get_include() -> str:
    """The directory of `weir.h`, for a C compiler's `-I`."""
    return _find("include", "Sources/Libraries/CWeir/include")


def get_library_dir() -> str:
    """The directory of `libweir.so`, for a linker's `-L` and `-rpath`."""
    return os.path.dirname(os.path.abspath(library_path()))
