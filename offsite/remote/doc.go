// Package remote reaches the storage that holds an off-site copy: a folder, an S3 bucket with versions and locks, or a
// space at a friend's. It does not know what the objects mean. It stands on friendrpc, net/http and the signer of minio-go,
// takes only the keys that it is given, and never asks a metadata service.
package remote
