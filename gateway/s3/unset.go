package s3

import (
	"net/http"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
)

// unsetOperations read the features that no bucket has. They answer as S3 does where the feature was never set,
// because tools read all settings of a bucket. No operation sets or deletes these features, so that is refused.
func unsetOperations() []operation {
	const listed = " id continuation-token "
	read := func(name, selector, parameters string, answer func(*call) error) operation {
		return operation{name, http.MethodGet, onBucket, selector, parameters, 0, func(c *call) error {
			if err := c.view(c.mayAdminister, nil); err != nil {
				return err
			}
			return answer(c)
		}}
	}
	return []operation{
		read("GetBucketAbac", "abac", "", defaultSetting("AbacStatus", "Status", "Disabled")),
		read("GetBucketRequestPayment", "requestPayment", "", defaultSetting("RequestPaymentConfiguration", "Payer", "BucketOwner")),
		read("GetBucketAccelerateConfiguration", "accelerate", "", emptySetting("AccelerateConfiguration")),
		read("GetBucketLogging", "logging", "", emptySetting("BucketLoggingStatus")),
		read("GetBucketNotificationConfiguration", "notification", "", emptySetting("NotificationConfiguration")),
		read("GetBucketWebsite", "website", "", missingSetting("NoSuchWebsiteConfiguration")),
		read("GetBucketReplication", "replication", "", missingSetting("ReplicationConfigurationNotFoundError")),
		read("GetBucketMetadataConfiguration", "metadataConfiguration", "", missingSetting("MetadataConfigurationNotFound")),
		read("GetBucketMetadataTableConfiguration", "metadataTable", "", missingSetting("MetadataTableConfigurationNotFound")),
		read("ListBucketAnalyticsConfigurations", "analytics", listed, emptyList("ListBucketAnalyticsConfigurationResult")),
		read("ListBucketInventoryConfigurations", "inventory", listed, emptyList("ListInventoryConfigurationsResult")),
		read("ListBucketMetricsConfigurations", "metrics", listed, emptyList("ListMetricsConfigurationsResult")),
		read("ListBucketIntelligentTieringConfigurations", "intelligent-tiering", listed, emptyList("ListBucketIntelligentTieringConfigurationsOutput")),
	}
}

func emptySetting(root string) func(*call) error {
	return func(c *call) error { return c.reply(newDocument(root)) }
}

func defaultSetting(root, name, value string) func(*call) error {
	return func(c *call) error {
		d := newDocument(root)
		d.add(name, value)
		return c.reply(d)
	}
}

func missingSetting(code string) func(*call) error {
	return func(*call) error { return refuse(http.StatusNotFound, code, "The bucket has no such configuration.") }
}

// emptyList also answers a request for one configuration of the list.
func emptyList(root string) func(*call) error {
	return func(c *call) error {
		if c.signed.Query.Has("id") {
			return missingSetting("NoSuchConfiguration")(c)
		}
		return defaultSetting(root, "IsTruncated", "false")(c)
	}
}

// listAnnotations also answers a request for one annotation.
func (c *call) listAnnotations() error {
	if _, _, err := c.object(accesskeys.Read, bucket.MayRead); err != nil {
		return err
	}
	if c.signed.Query.Has("annotationName") {
		return refuse(http.StatusNotFound, "NoSuchAnnotation", "The object has no annotations.")
	}
	d := newDocument("ListObjectAnnotationsOutput")
	d.add("Bucket", c.bucket)
	d.add("Key", c.key)
	d.count("AnnotationCount", 0)
	return c.reply(d)
}
