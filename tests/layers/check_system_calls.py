#!/usr/bin/env python3
"""Checks that the broker reaches clocks, threads, randomness, sockets and files only through functions that the
simulator replaces (tests/sim/libc/). Any other function of the C library has to be listed here, with the reason why it
cannot make a simulated run differ from the next.
"""
import argparse
import pathlib
import re
import subprocess
import sys

HARMLESS = {
    "They compute, or manage memory.": """
        __assert_fail __cxa_atexit __cxa_finalize __errno_location __isoc99_sscanf __libc_single_threaded
        __libc_start_main __sched_cpucount __stack_chk_fail abort abs aligned_alloc bcmp calloc ceil ceilf floor free
        gmtime_r inet_ntop inet_pton isalnum iscntrl isdigit isspace isxdigit llround madvise malloc malloc_trim
        memchr memcmp
        memrchr
        memcpy memmove memset munmap pow realloc round sigaddset sigemptyset sigfillset sigismember snprintf sprintf
        strcasecmp strcat strchr strcmp strcpy strerror strerror_r strftime strlen strncat strncpy strnlen strrchr
        strtol strtold strtoll strtoull timegm tolower toupper trunc vsnprintf
        __snprintf_chk __sprintf_chk __strcat_chk
        __isoc23_sscanf __isoc23_strtol __isoc23_strtoll __isoc23_strtoull isprint""",
    "They prepare objects that the simulated functions use.": """
        pthread_cond_destroy pthread_cond_init pthread_condattr_destroy pthread_condattr_init
        pthread_condattr_setclock pthread_key_create pthread_mutex_destroy pthread_mutex_init pthread_once""",
    "They set up the real process, and nothing depends on their result.": """
        pthread_sigmask setrlimit sigaction signal umask""",
    "Only main(), configuration files and the text log use them, and the simulator has none of these.": """
        __environ __fprintf_chk daemon environ fprintf getenv glob globfree isatty localtime_r mktime
        stderr strptime""",
    "They run rabbitmq-env.conf, which no simulated node has.": """
        killpg pipe2 posix_spawn posix_spawn_file_actions_adddup2 posix_spawn_file_actions_destroy
        posix_spawn_file_actions_init posix_spawnattr_destroy posix_spawnattr_init posix_spawnattr_setflags waitpid""",
    "Asio is compiled as a whole, and the broker does not use these parts.": """
        cfgetospeed cfmakeraw cfsetspeed epoll_create if_indextoname if_nametoindex pause pipe readv recvfrom
        select sendto socketpair tcgetattr tcsetattr writev""",
    "Only discovery by DNS uses it, which is not simulated.": "getnameinfo",
}
# The processor itself has a clock and a source of randomness.
PAST_THE_LIBRARY = re.compile(r"\b(asm|__asm__|__rdtscp?|_rdrand\w+|_rdseed\w+|__builtin_readcyclecounter)\b")
SOURCES = ("amqp", "persistence", "broker",
           *(f"mgmt-ui/{name}" for name in ("base", "cli", "features", "http", "node", "rabbitmq", "views")))


def symbols(program: pathlib.Path, which: str) -> list[str]:
    listed = subprocess.run(["nm", "--dynamic", which, program], check=True, capture_output=True, text=True).stdout
    return [line.split()[-1] for line in listed.splitlines()]


def unknown_calls(program: pathlib.Path, simulated: set[str]) -> list[str]:
    harmless = {name for names in HARMLESS.values() for name in names.split()}
    called = {symbol.split("@")[0] for symbol in symbols(program, "--undefined-only") if "@GLIBC_" in symbol}
    return [f"{program.name} calls {name}, which tests/sim/libc/ does not have" for name in
            sorted(called - simulated - harmless)]


def direct_uses(root: pathlib.Path) -> list[str]:
    files = (path for folder in SOURCES for path in sorted((root / folder).rglob("*"))
             if path.suffix in (".h", ".cc", ".c"))
    return [f"{path.relative_to(root)} uses {found[0]}" for path in files
            if (found := PAST_THE_LIBRARY.search(path.read_text()))]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("root", type=pathlib.Path)
    parser.add_argument("simulator", type=pathlib.Path)
    parser.add_argument("programs", type=pathlib.Path, nargs="+")
    arguments = parser.parse_args()
    simulated = set(symbols(arguments.simulator, "--defined-only"))
    found = direct_uses(arguments.root)
    for program in arguments.programs:
        found += unknown_calls(program, simulated)
    print("\n".join(found) or "every call to the system is simulated")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
