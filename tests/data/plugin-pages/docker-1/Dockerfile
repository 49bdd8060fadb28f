FROM banquet/busybox:1
RUN echo the built image > /origin
