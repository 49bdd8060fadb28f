/* A stand-in for the rules that macOS has for TCP ports, to preload on Linux. They are those of in_pcbbind and
   tcp_input in its kernel, for an ordinary user and sockets without SO_REUSEPORT:

   1. A port below 1024 can be bound only on all interfaces.
   2. A socket that is not connected has its address for itself, even with SO_REUSEADDR.
   3. A socket that is only bound does not answer, so its clients time out.

   Each unconnected socket is a file in the directory $MACOS_SOCKETS, so that all processes see it. The file is
   empty until the socket listens. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DESCRIPTORS = 1024, PATH_LENGTH = 256 };

static struct {
    pid_t owner;
    char path[PATH_LENGTH];
} files[DESCRIPTORS];

/* Returns 0 unless the socket is one of TCP. */
static int name_file(int socket, const struct sockaddr *address, socklen_t length, char *path) {
    char host[64], port[8];
    int type = 0;
    socklen_t size = sizeof type;
    getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &size);
    if (type != SOCK_STREAM || socket >= DESCRIPTORS) return 0;
    if (address->sa_family != AF_INET && address->sa_family != AF_INET6) return 0;
    getnameinfo(address, length, host, sizeof host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV);
    return snprintf(path, PATH_LENGTH, "%s/%s %s", getenv("MACOS_SOCKETS"), host, port);
}

static int has_file(int socket) {
    return socket >= 0 && socket < DESCRIPTORS && files[socket].owner == getpid();
}

static void remove_file(int socket) {
    if (!has_file(socket)) return;
    files[socket].owner = 0;
    unlink(files[socket].path);
}

static int fail(int error) {
    errno = error;
    return -1;
}

int bind(int socket, const struct sockaddr *address, socklen_t length) {
    char path[PATH_LENGTH];
    if (!name_file(socket, address, length, path)) return syscall(SYS_bind, socket, address, length);
    int port = ntohs(((const struct sockaddr_in *)address)->sin_port);
    int is_everywhere = strstr(path, "/0.0.0.0 ") || strstr(path, "/:: ");
    if (port > 0 && port < 1024 && !is_everywhere) return fail(EACCES);
    if (access(path, F_OK) == 0) return fail(EADDRINUSE);
    if (syscall(SYS_bind, socket, address, length) < 0) return -1;

    struct sockaddr_storage bound;
    length = sizeof bound;
    getsockname(socket, (struct sockaddr *)&bound, &length);
    name_file(socket, (struct sockaddr *)&bound, length, files[socket].path);
    files[socket].owner = getpid();
    return mknod(files[socket].path, S_IFREG | 0600, 0);
}

int listen(int socket, int backlog) {
    if (has_file(socket) && truncate(files[socket].path, 1) < 0) return -1;
    return syscall(SYS_listen, socket, backlog);
}

int connect(int socket, const struct sockaddr *address, socklen_t length) {
    char path[PATH_LENGTH];
    struct stat file;
    if (name_file(socket, address, length, path) && stat(path, &file) == 0 && file.st_size == 0) return fail(ETIMEDOUT);
    remove_file(socket);
    return syscall(SYS_connect, socket, address, length);
}

int close(int descriptor) {
    remove_file(descriptor);
    return syscall(SYS_close, descriptor);
}
