FROM banquet/busybox:1
ARG VERSION
RUN echo "$VERSION" > /version
