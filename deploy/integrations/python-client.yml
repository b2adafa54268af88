# For `openapi-python-client generate --config`. It handles files and streams only as application/octet-stream.
content_type_overrides:
  application/pdf: application/octet-stream
  application/xml: application/octet-stream
  image/*: application/octet-stream
  text/csv: application/octet-stream
  application/x-ndjson: application/octet-stream
