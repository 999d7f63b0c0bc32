package messages

import "holdfast/gateway"

// AccessKey is printed by s3 key list for each access key, by s3 key change, and by s3 key remove as "s3_key_removed".
type AccessKey struct {
	Name          string   `json:"name"` // of the access key
	ID            string   `json:"access_key_id"`
	Allow         []string `json:"allow"`             // its rights, as --allow takes them
	CreateBuckets bool     `json:"create_buckets"`    // it may create buckets
	Revoked       []string `json:"revoked,omitempty"` // derived keys, each as an ID, or as a time and BUCKET/PREFIX/

	NoDerivedLocks bool `json:"no_derived_locks,omitempty"` // its derived keys set no lock beyond a bucket's default

	Removed bool `json:"-"`
}

// MessageType implements Message.
func (m AccessKey) MessageType() string {
	if m.Removed {
		return "s3_key_removed"
	}
	return "s3_key"
}

// KeyAdded is printed by s3 key add, and by the first serve s3, s3 service install or demo --s3.
type KeyAdded struct {
	AccessKey
	Secret   string `json:"secret_access_key,omitempty"` // unless it was given with --secret-file
	Endpoint string `json:"endpoint"`                    // the URL for S3 clients
	Region   string `json:"region"`                      // the region for S3 clients
}

// MessageType implements Message.
func (KeyAdded) MessageType() string { return "s3_key_added" }

// GatewayService is printed by s3 service install, and by ipfs service install as "ipfs_service", once the gateway is ready, or at the end of a dry run.
type GatewayService struct {
	Vault     string `json:"vault"`
	Unit      string `json:"unit"`
	Scheduler string `json:"scheduler"`
	Endpoint  string `json:"endpoint,omitempty"` // the URL for clients
	Log       string `json:"log"`                // says where the log is
	Lasting   bool   `json:"lasting"`            // the gateway starts after a reboot without a login; false in a dry run
	DryRun    bool   `json:"dry_run"`

	Door string `json:"-"`
}

// MessageType implements Message.
func (m GatewayService) MessageType() string {
	if m.Door == gateway.IPFSDoor {
		return "ipfs_service"
	}
	return "s3_service"
}
