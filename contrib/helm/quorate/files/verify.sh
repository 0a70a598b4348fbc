#!/bin/sh
# Verifies the backup with the members' settings.
sse=${ETCD_BACKUP_S3_SSE:-none}
exec quorateutl backup verify "$ETCD_BACKUP_URL" ${ETCD_BACKUP_KEY_FILE:+"--key-file=$ETCD_BACKUP_KEY_FILE"} \
  --s3-endpoint="${ETCD_BACKUP_S3_ENDPOINT:-}" --s3-region="${ETCD_BACKUP_S3_REGION:-}" \
  --s3-addressing="${ETCD_BACKUP_S3_ADDRESSING:-auto}" --s3-sse="${sse#none}" --s3-sse-kms-key-id="${ETCD_BACKUP_S3_SSE_KMS_KEY_ID:-}"
