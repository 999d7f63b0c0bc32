package remote

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7/pkg/s3utils"

	"holdfast/internal/lazy"
)

// defaultRegion signs requests where the provider does not tell the bucket's region.
const defaultRegion = "us-east-1"

var regionName = lazy.Regexp(`^[A-Za-z0-9_-]{1,64}$`)

// route is how requests reach a bucket. The provider's answers may correct it, but they never lead to another provider.
type route struct {
	at       Address
	region   string // empty until the provider has been asked
	virtual  bool   // the bucket's name is put before the host's
	moved    string // the host of the region that AWS has named; empty for the typed host
	overIPv6 bool   // see reach
}

func newRoute(a Address, region string) route {
	r := route{at: a, region: region}
	if a.inHost {
		return r
	}
	r.virtual = s3utils.IsVirtualHostSupported(r.endpoint(), a.bucket)
	r.region = cmp.Or(s3utils.GetRegionFromURL(r.endpoint()), region)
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
	u.Host = cmp.Or(r.moved, u.Host)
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

// in returns the route for a region that the provider has named.
//
// SPEC: Requests go to the host that was typed. Only an answer of AWS that names another region changes it.
func (r route) in(region string) route {
	if !regionName().MatchString(region) {
		return r
	}
	r.region, r.moved = region, ""
	isTyped := !r.overIPv6 && region == cmp.Or(s3utils.GetRegionFromURL(r.endpoint()), defaultRegion)
	if isTyped || !r.isAmazon() {
		return r
	}
	service, domain := "s3.", ".amazonaws.com"
	if r.overIPv6 || strings.Contains(r.at.host, ".dualstack.") {
		service += "dualstack."
	}
	if strings.HasPrefix(region, "cn-") {
		domain += ".cn"
	}
	r.moved = service + region + domain
	return r
}

// corrected returns the route that a refusal asks for, which is mostly the same.
func (r route) corrected(refused refusal) route {
	mayBeRegion := refused.isRedirect() || refused.status == http.StatusBadRequest || refused.status == http.StatusForbidden
	switch {
	case refused.wantsVirtualHost() && !r.at.inHost:
		r.virtual = true
	case refused.Code == "IllegalLocationConstraintException": // AWS's global host does not serve its newer regions
		return r.in(cmp.Or(refused.Region, r.region))
	case mayBeRegion:
		return r.in(refused.Region)
	}
	return r
}
