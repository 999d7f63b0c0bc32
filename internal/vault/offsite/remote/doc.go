// Package remote reaches the storage that holds an off-site copy: a folder, or an S3 bucket with versions and
// locks. It does not know what the objects mean. It stands on net/http and on the signer of minio-go, takes static
// keys only, and so never asks a metadata service.
package remote
