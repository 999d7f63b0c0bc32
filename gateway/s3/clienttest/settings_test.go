//go:build slow

package clienttest

import (
	"strings"
	"testing"

	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"holdfast/gateway/s3"
)

// shows checks that the owner's GET of a path has a text.
func (g *gateway) shows(path, text string) {
	g.Helper()
	if got := g.want("200", "owner", "GET "+path, "").body; !strings.Contains(got, text) {
		g.Errorf("%s lacks %s: %s", path, text, got)
	}
}

func TestABucketIsCreatedWithItsTags(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, map[string]string{"app": "read,list,write,delete:tagged"})
	const team, year = "<Tag><Key>team</Key><Value>a&amp;b</Value></Tag>", "<Tag><Key>year</Key><Value>1</Value></Tag>"
	with := func(tags string) string {
		return "<CreateBucketConfiguration><Tags>" + tags + "</Tags></CreateBucketConfiguration>"
	}
	g.want(forbidden, "app", "PUT /tagged", with(team))
	g.want("400 InvalidTag", "owner", "PUT /tagged", with(team+team))
	g.want("404", "owner", "HEAD /tagged", "")

	g.want("200", "owner", "PUT /tagged", with(year+team))
	g.want("200", "owner", "PUT /tagged", with(team+year))
	g.want("200", "owner", "PUT /tagged", "", "X-Amz-Object-Ownership: ObjectWriter")
	g.want("409 BucketAlreadyOwnedByYou", "owner", "PUT /tagged", with(team))
	g.want("409 BucketAlreadyOwnedByYou", "app", "PUT /tagged", with(team))
	g.want("409 BucketAlreadyExists", "other", "PUT /tagged", with(team+year))
	g.shows("/tagged?tagging", team+year)

	g.want("204", "owner", "DELETE /tagged", "")
	g.want("200", "owner", "PUT /tagged", with(""), "X-Amz-Bucket-Namespace: global")
	g.want("404 NoSuchTagSet", "owner", "GET /tagged?tagging", "")
}

func TestAcceptedSettingsAreReturned(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, map[string]string{"app": "read,list,write,delete:shop"})
	const writer = "<Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule>"
	for _, c := range []struct{ path, root, inner string }{
		{"/shop?ownershipControls", "OwnershipControls", writer},
		{"/shop?versioning", "VersioningConfiguration", "<Status>Enabled</Status><MfaDelete>Disabled</MfaDelete>"},
		{"/shop?encryption", "ServerSideEncryptionConfiguration", "<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>" +
			"</ApplyServerSideEncryptionByDefault><BucketKeyEnabled>true</BucketKeyEnabled></Rule>"},
	} {
		body := "<" + c.root + ">" + c.inner + "</" + c.root + ">"
		g.want(forbidden, "app", "PUT "+c.path, body)
		g.want("200", "owner", "PUT "+c.path, body)
		g.shows(c.path, c.inner)
	}
	g.want("204", "owner", "DELETE /shop?encryption", "")
	g.shows("/shop?encryption", "<BucketKeyEnabled>false<")
	g.want("204", "owner", "DELETE /shop?ownershipControls", "")
	g.want("501 NotImplemented", "owner", "PUT /shop?ownershipControls",
		"<OwnershipControls><Rule><ObjectOwnership>BucketOwnerEnforced</ObjectOwnership></Rule></OwnershipControls>")
	g.want("404 OwnershipControlsNotFoundError", "owner", "GET /shop?ownershipControls", "")
	g.want("200", "owner", "PUT /owned", "", "X-Amz-Object-Ownership: ObjectWriter")
	g.shows("/owned?ownershipControls", writer)
}

func TestAnObjectReportsItsBucketKey(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	const header = "X-Amz-Server-Side-Encryption-Bucket-Key-Enabled"
	g.want("200", "owner", "PUT /shop/a", "", header+": true")
	g.want("200", "owner", "PUT /shop/b", "", "X-Amz-Copy-Source: shop/a")
	g.want("200", "owner", "PUT /shop/c", "", "X-Amz-Copy-Source: shop/b", header+": true")
	for key, want := range map[string]string{"a": "true", "b": "", "c": "true"} {
		if got := g.want("200", "owner", "HEAD /shop/"+key, "").Get(header); got != want {
			t.Errorf("%s reports %q, want %q", key, got, want)
		}
	}
}

func TestLifecycleRulesReturnTheirMinimumSize(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	const header = "X-Amz-Transition-Default-Minimum-Object-Size"
	const rules = "<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
	const standard, varying = "all_storage_classes_128K", "varies_by_storage_class"
	for _, c := range []struct{ sent, want string }{{standard, standard}, {varying, varying}, {"", standard}} {
		put := g.want("200", "owner", "PUT /shop?lifecycle", rules, header+": "+c.sent)
		get := g.want("200", "owner", "GET /shop?lifecycle", "")
		if put.Get(header) != c.want || get.Get(header) != c.want || !strings.HasSuffix(get.body, "</LifecycleConfiguration>") {
			t.Errorf("%q gives %v, and then %v", c.sent, put, get)
		}
	}
	g.want("400 InvalidArgument", "owner", "PUT /shop?lifecycle", rules, header+": small")
}

func TestMissingFeaturesReadAsNotSet(t *testing.T) {
	g := newGateway(t, false, s3.Config{Anonymous: true}, map[string]string{"app": "list,write,delete:shop"})
	g.want("200", "owner", "PUT /shop/a", "")
	for outcome, all := range map[string]string{
		"200":                            "?abac ?accelerate ?requestPayment ?logging ?notification ?analytics ?inventory ?metrics ?intelligent-tiering /a?annotation",
		"404 NoSuchConfiguration":        "?analytics&id=a ?inventory&id=a ?metrics&id=a ?intelligent-tiering&id=a",
		"404 NoSuchWebsiteConfiguration": "?website",
		"404 ReplicationConfigurationNotFoundError": "?replication",
		"404 MetadataConfigurationNotFound":         "?metadataConfiguration",
		"404 MetadataTableConfigurationNotFound":    "?metadataTable",
		"404 NoSuchAnnotation":                      "/a?annotation&annotationName=a",
	} {
		for feature := range strings.FieldsSeq(all) {
			g.want(outcome, "owner", "GET /shop"+feature, "")
			g.want("404 NoSuchBucket", "owner", "GET /nowhere"+feature, "")
			g.want(forbidden, "app", "GET /shop"+feature, "")
			g.want(forbidden, "", "GET /shop"+feature, "")
			g.want("501 NotImplemented", "owner", "PUT /shop"+feature, "")
			g.want("501 NotImplemented", "owner", "DELETE /shop"+feature, "")
		}
	}
	payment, err := g.aws().GetBucketRequestPayment(g.Context(), &sdk.GetBucketRequestPaymentInput{Bucket: new("shop")})
	if err != nil || payment.Payer != types.PayerBucketOwner {
		t.Errorf("the payment is %v: %v", payment, err)
	}
}

func TestALockedBucketKeepsItsVersioningInTheWordsOfS3(t *testing.T) {
	g := newGateway(t, false, s3.Config{}, nil)
	g.want("200", "owner", "PUT /locked", "", "X-Amz-Bucket-Object-Lock-Enabled: true")
	got := g.want("409 InvalidBucketState", "owner", "PUT /locked?versioning", "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>")
	if !strings.Contains(got.body, "An Object Lock configuration is present on this bucket, so the versioning state cannot be changed") {
		t.Errorf("Terraform would not know this refusal: %s", got.body)
	}
}
