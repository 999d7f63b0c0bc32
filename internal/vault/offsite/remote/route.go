package remote

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// defaultRegion signs requests where the provider does not tell the bucket's region.
const defaultRegion = "us-east-1"

var regionName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// route is how requests reach a bucket. The provider's answers may correct it, but they never lead to another provider.
type route struct {
	at      Address
	region  string // empty until the provider has been asked
	virtual bool   // the bucket's name is put before the host's
}

func newRoute(a Address, region string) route {
	r := route{at: a, region: region}
	if a.inHost {
		return r
	}
	if r.virtual = s3utils.IsVirtualHostSupported(r.endpoint(), a.bucket); region == "" {
		r.region = s3utils.GetRegionFromURL(r.endpoint())
	}
	return r
}

// endpoint leaves out the usual port, which a proxy would remove from the signed name of the host.
func (r route) endpoint() url.URL {
	usualPort := ":443"
	if r.at.plain {
		usualPort = ":80"
	}
	return url.URL{Scheme: r.at.scheme(), Host: strings.TrimSuffix(r.at.host, usualPort)}
}

// url returns that of an object, or of the bucket if the key is empty.
func (r route) url(key string, query url.Values) string {
	u, path := r.endpoint(), "/"+key
	if r.isAmazon() && regionName.MatchString(r.region) {
		u.Host = amazonHost(r.region)
	}
	switch {
	case r.at.inHost:
	case r.virtual:
		u.Host = r.at.bucket + "." + u.Host
	default:
		path = "/" + r.at.bucket + path
	}
	u.Path, u.RawPath, u.RawQuery = path, s3utils.EncodePath(path), s3utils.QueryEncode(query)
	return u.String()
}

// isAmazon reports whether the host is one of AWS's public ones, which serve only the buckets of their own region.
func (r route) isAmazon() bool {
	u := r.endpoint()
	isSpecial := s3utils.IsAmazonFIPSEndpoint(u) || s3utils.IsAmazonPrivateLinkEndpoint(u)
	return !r.at.inHost && s3utils.IsAmazonEndpoint(u) && !isSpecial
}

// amazonHost returns the host of a region that has both IPv4 and IPv6.
func amazonHost(region string) string {
	host := "s3.dualstack." + region + ".amazonaws.com"
	if strings.HasPrefix(region, "cn-") {
		return host + ".cn"
	}
	return host
}

// corrected returns the route that a refusal asks for, which is mostly the same.
func (r route) corrected(refused refusal) route {
	mayBeRegion := refused.isRedirect() || refused.status == http.StatusBadRequest || refused.status == http.StatusForbidden
	switch {
	case refused.wantsVirtualHost() && !r.at.inHost:
		r.virtual = true
	case mayBeRegion && regionName.MatchString(refused.Region):
		r.region = refused.Region
	}
	return r
}
