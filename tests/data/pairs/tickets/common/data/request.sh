#!/bin/sh
# One request to the chat service: it adds the query as a message, and lists all messages.
answer() {
    printf 'HTTP/1.0 %s\r\nContent-Type: text/plain\r\n\r\n%s\n' "$1" "$2"
    exit
}
if [ "$BUG" = refuses ]; then answer '503 Unavailable' 'unknown schema'; fi
if [ -z "$PEERS" ]; then
    if [ -n "$QUERY_STRING" ]; then echo "$QUERY_STRING" >> /state/messages; fi
    answer '200 OK' "messages: $(xargs < /state/messages)"
fi
for peer in $PEERS; do
    if text=$(timeout 1 wget -qO- "http://$peer:8080/cgi-bin/chat?$QUERY_STRING"); then
        answer '200 OK' "$text"
    fi
    if [ "$BUG" = first-only ]; then break; fi
done
if [ "$BUG" = pretends ]; then answer '200 OK' 'messages:'; fi
answer '503 Unavailable' 'no server answers'
