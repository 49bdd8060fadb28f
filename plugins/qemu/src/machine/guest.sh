# shellcheck shell=sh
# What the driver does inside a guest, as root. It appends one call. BusyBox must be enough, and shell
# builtins are preferred, because an emulated guest starts processes slowly.
PATH=$PATH:/usr/sbin:/sbin

has() { command -v "$1" >/dev/null 2>&1; }

# usage: set_name NAME ADDRESS
set_name() {
    echo "$1" >/proc/sys/kernel/hostname || exit
    # A read-only root does not prevent a test.
    {
        echo "$1" >/etc/hostname
        sed -i '/ # kitchen: own name$/d' /etc/hosts
        echo "$2 $1 # kitchen: own name" >>/etc/hosts
    } 2>/dev/null || :
}

# usage: finish_boot NAME ADDRESS
finish_boot() {
    while [ -e /run/cloud-init/status.json ] && [ ! -e /run/cloud-init/result.json ]; do
        sleep 1
    done
    set_name "$1" "$2"
    # Otherwise an early `kill` could lose the key, and lock the kitchen out.
    sync
}

# usage: advance_clock SECONDS WHOLE_SECONDS WORKSTATION_TIME. A step by the time that was lost keeps an
# offset that the user has set.
advance_clock() {
    guest=$(date +%s)
    # A time service has been faster.
    [ "$2" -le 4 ] || [ $((guest - $3)) -lt -1 ] || [ $((guest - $3)) -gt 2 ] || return 0
    date -s "+$1 seconds" >/dev/null 2>&1 || date -s "@$((guest + $2))" >/dev/null || exit
}

# usage: reseed TEXT. Without the ioctl RNDRESEEDCRNG, the kernel can take a minute to use the seed.
reseed() {
    echo "$1" >/dev/urandom || exit
    if has perl; then
        perl -e 'open my $random, ">", "/dev/urandom"; ioctl $random, 0x5207, 0'
    elif has python3; then
        python3 -c 'import fcntl; fcntl.ioctl(open("/dev/urandom", "w"), 0x5207)' || :
    fi
}

# usage: replace_keys OLD_PUBLIC_KEY NEW_PUBLIC_KEY. Both servers read their keys for each connection.
replace_keys() {
    for file in /root/.ssh/authorized_keys /home/*/.ssh/authorized_keys; do
        [ ! -f "$file" ] || sed -i "s|$1|$2|" "$file" || exit
    done
    for type in ed25519 ecdsa; do
        file=/etc/ssh/ssh_host_${type}_key
        if [ -f "$file" ] && has ssh-keygen; then
            rm -f "$file" "$file.pub" /etc/ssh/ssh_host_rsa_key*
            ssh-keygen -q -t "$type" -N '' -f "$file" || exit
        fi
        file=/etc/dropbear/dropbear_${type}_host_key
        if [ -f "$file" ] && has dropbearkey; then
            rm -f "$file"
            dropbearkey -t "$type" -f "$file" >/dev/null 2>&1 || exit
        fi
    done
}

# Shuts down a guest that ignores the power button.
shut_down() {
    if [ -d /run/systemd/system ]; then
        return 0
    elif [ -e /etc/inittab ]; then
        poweroff
    else
        setsid sh -c 'trap "" TERM HUP; kill -TERM -1; sleep 1; sync; poweroff -f' </dev/null >/dev/null 2>&1
    fi
}
