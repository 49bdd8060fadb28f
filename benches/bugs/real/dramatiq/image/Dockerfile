FROM banquet/debian-stores:1
ENV PYTHONPATH=/opt/lib:/app PYTHONUNBUFFERED=1
COPY lib /opt/lib
RUN useradd --system --create-home app
USER app
