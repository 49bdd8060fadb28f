# clean_download FILE URL: removes the byte order mark and CRLF from a downloaded script, or refuses it.
clean_download() (
    export LC_ALL=C
    file=$1 name=${2%%\?*} cr=$(printf '\r')
    refuse() {
        echo "cannot run the script ${name##*/}: $1" >&2
        exit 126
    }
    convert() { "$@" <"$file" >"$file.clean" && mv -f "$file.clean" "$file"; }
    IFS= read -r first <"$file" || :
    case $first in
    "$(printf '\377\376')"* | "$(printf '\376\377')"*) refuse 'it is UTF-16, and must be UTF-8' ;;
    "$(printf '\357\273\277')"*) convert tail -c +4 || exit ;;
    esac
    IFS= read -r first <"$file" || :
    case $first in
    *"$cr")
        [ "$(tr -dc '\000' <"$file" | wc -c)" -eq 0 ] || refuse 'it has CRLF line ends and binary data'
        convert sed "s/$cr*\$//" ;;
    esac
)
