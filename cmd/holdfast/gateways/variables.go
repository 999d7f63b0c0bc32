package gateways

// The variables that serve s3 reads.
const (
	EnvAccessKey = "HOLDFAST_ACCESS_KEY" // the ID of the first access key
	EnvSecretKey = "HOLDFAST_SECRET_KEY"
	EnvKeyFile   = "HOLDFAST_S3_KEYS" // a file of access keys, in place of the profile's own
	EnvBuckets   = "HOLDFAST_BUCKETS" // names of buckets to make

	// FileSuffix makes the name of a secret's variable that of a file with the secret.
	FileSuffix = "_FILE"
)
