# dd keeps its buffer for as long as nobody reads it.
stress() {
    [ "$2" = 0 ] || [ "$(detach "$1" "for _ in \$(seq $2); do while :; do :; done & done; wait")" = up ] || fail 'this needs setsid'
    [ "$3" != 0 ] || return 0
    hold="dd if=/dev/zero bs=$3 count=1 iflag=fullblock 3>&- | { head -c 1 | tr '\0' x >&3; exec sleep 2147483647 3>&-; } & exec 3>&-; wait"
    case $(detach "$1" "$hold" 3>&1) in *x) ;; *) fail "cannot take $3 bytes of memory" ;; esac
}

undo_stress() { end_detached "$1"; }
