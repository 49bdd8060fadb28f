# Prints the first argument that names a program. Of several matches of a pattern it takes the one
# with the greatest directory above `bin`, which in a Habitat package is the time of the release.
IFS=
for candidate in "$@"; do
    best=
    case $candidate in
    */*)
        for path in $candidate; do
            [ -x "$path" ] || continue
            release=${path%/bin/*}
            release=${release##*/}
            if [ -z "$best" ] || [ "$release" -gt "$newest" ] 2>/dev/null; then
                best=$path
                newest=$release
            fi
        done
        ;;
    *) best=$(command -v "$candidate") ;;
    esac
    if [ -n "$best" ]; then
        echo "found $best"
        exit 0
    fi
done
