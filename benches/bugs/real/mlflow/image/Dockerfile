FROM banquet/debian-stores:1
ENV PYTHONPATH=/opt/lib PYTHONUNBUFFERED=1 HOME=/tmp MLFLOW_DISABLE_TELEMETRY=true
COPY lib /opt/lib
USER nobody
WORKDIR /tmp
ENTRYPOINT ["python3", "-m", "mlflow"]
