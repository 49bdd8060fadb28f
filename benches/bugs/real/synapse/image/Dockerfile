FROM banquet/debian-stores:1
ENV PYTHONPATH=/opt/lib PYTHONUNBUFFERED=1
RUN install -d -o nobody /data
COPY lib /opt/lib
COPY entrypoint /usr/local/bin/
USER nobody
VOLUME /data
EXPOSE 8008
ENTRYPOINT ["entrypoint"]
