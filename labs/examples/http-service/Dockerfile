ARG PYTHON_IMAGE=python:3.12-slim
FROM $PYTHON_IMAGE
COPY server.py /server.py
CMD ["python3", "/server.py"]
