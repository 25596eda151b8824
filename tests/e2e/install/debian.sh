# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
# A clean Debian 12 in a folder, for tests that must not depend on this machine's packages. Source it after lib.sh.

[ "$(id -u)" = 0 ] || { echo "skipped: debootstrap needs root" >&2; exit 77; }
tools/deps clean-debian

create_debian() { # DIR
    debootstrap --variant=minbase bookworm "$1"
    # debootstrap leaves out the security updates, which an installed Debian has. clang 22 is among them.
    sed -i 'p; s/ bookworm /-security bookworm-security /' "$1/etc/apt/sources.list"
    rm "$1"/var/cache/apt/archives/*.deb
}

# The mounts end with the command.
in_debian() { # DIR COMMAND...
    unshare --mount --propagation private bash -ec \
        'mount -t proc proc "$1/proc" && mount --rbind /dev "$1/dev" && exec chroot "$@"' bash \
        "$1" env -i HOME=/root PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "${@:2}"
}

install_in_debian() { # DIR PACKAGE...
    in_debian "$1" apt-get update
    in_debian "$1" apt-get install --no-install-recommends -y "${@:2}"
}
