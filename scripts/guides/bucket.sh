# For docs/backup.md: the S3 bucket `backups`, on a MinIO that the hosts can reach, and its variables.
needs minio
export AWS_ENDPOINT_URL=http://10.0.0.100:9000 AWS_REGION=us-east-1 AWS_ACCESS_KEY_ID=guide AWS_SECRET_ACCESS_KEY=$(openssl rand -hex 16)
mkdir -p "$GUIDE_STATE/minio/backups"
MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY MINIO_BROWSER=off MINIO_UPDATE=off \
  minio server --quiet --address=10.0.0.100:9000 "$GUIDE_STATE/minio" >minio.log 2>&1 &
retry curl -fs $AWS_ENDPOINT_URL/minio/health/cluster
