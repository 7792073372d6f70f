package network

import (
	"math"
	"strings"
	"time"
)

// cloudRegion is a region of a large cloud and where it stands, in whole degrees.
type cloudRegion struct {
	name     string
	lat, lon int
}

// cloudRegions are the regions of AWS, Google Cloud and Azure by their usual names.
// Nothing assigns to it.
var cloudRegions = [...]cloudRegion{
	// AWS
	{"us-east-1", 39, -77}, {"us-east-2", 40, -83}, {"us-west-1", 37, -122}, {"us-west-2", 46, -120},
	{"us-gov-east-1", 40, -83}, {"us-gov-west-1", 46, -120},
	{"ca-central-1", 45, -73}, {"ca-west-1", 51, -114}, {"mx-central-1", 21, -100}, {"sa-east-1", -23, -47},
	{"eu-west-1", 53, -6}, {"eu-west-2", 51, 0}, {"eu-west-3", 49, 2}, {"eu-central-1", 50, 9}, {"eu-central-2", 47, 9},
	{"eu-north-1", 59, 18}, {"eu-south-1", 45, 9}, {"eu-south-2", 42, -1},
	{"il-central-1", 32, 35}, {"me-south-1", 26, 50}, {"me-central-1", 24, 54}, {"af-south-1", -34, 18},
	{"ap-south-1", 19, 73}, {"ap-south-2", 17, 78}, {"ap-east-1", 22, 114}, {"ap-east-2", 25, 121},
	{"ap-northeast-1", 36, 140}, {"ap-northeast-2", 37, 127}, {"ap-northeast-3", 35, 135},
	{"ap-southeast-1", 1, 104}, {"ap-southeast-2", -34, 151}, {"ap-southeast-3", -6, 107}, {"ap-southeast-4", -38, 145},
	{"ap-southeast-5", 3, 102}, {"ap-southeast-6", -37, 175}, {"ap-southeast-7", 14, 101},
	{"cn-north-1", 40, 116}, {"cn-northwest-1", 37, 105},
	// Google Cloud
	{"us-east1", 33, -80}, {"us-east4", 39, -77}, {"us-east5", 40, -83}, {"us-central1", 41, -96}, {"us-south1", 33, -97},
	{"us-west1", 46, -121}, {"us-west2", 34, -118}, {"us-west3", 41, -112}, {"us-west4", 36, -115},
	{"northamerica-northeast1", 45, -74}, {"northamerica-northeast2", 44, -79}, {"northamerica-south1", 21, -100},
	{"southamerica-east1", -23, -47}, {"southamerica-west1", -33, -71},
	{"europe-west1", 50, 4}, {"europe-west2", 51, 0}, {"europe-west3", 50, 9}, {"europe-west4", 53, 7}, {"europe-west6", 47, 9},
	{"europe-west8", 45, 9}, {"europe-west9", 49, 2}, {"europe-west10", 53, 13}, {"europe-west12", 45, 8},
	{"europe-central2", 52, 21}, {"europe-north1", 61, 27}, {"europe-north2", 59, 18}, {"europe-southwest1", 40, -4},
	{"asia-east1", 24, 121}, {"asia-east2", 22, 114}, {"asia-northeast1", 36, 140}, {"asia-northeast2", 35, 135}, {"asia-northeast3", 37, 127},
	{"asia-south1", 19, 73}, {"asia-south2", 29, 77}, {"asia-southeast1", 1, 104}, {"asia-southeast2", -6, 107},
	{"australia-southeast1", -34, 151}, {"australia-southeast2", -38, 145},
	{"me-west1", 32, 35}, {"me-central1", 25, 51}, {"me-central2", 26, 50}, {"africa-south1", -26, 28},
	// Azure
	{"eastus", 37, -79}, {"eastus2", 37, -78}, {"centralus", 42, -94}, {"northcentralus", 42, -88}, {"southcentralus", 29, -98},
	{"westcentralus", 41, -110}, {"westus", 37, -122}, {"westus2", 47, -120}, {"westus3", 33, -112},
	{"canadacentral", 44, -79}, {"canadaeast", 47, -71}, {"mexicocentral", 21, -100}, {"chilecentral", -33, -71},
	{"brazilsouth", -23, -47}, {"brazilsoutheast", -23, -43},
	{"northeurope", 53, -6}, {"westeurope", 52, 5}, {"uksouth", 51, 0}, {"ukwest", 51, -3}, {"francecentral", 49, 2}, {"francesouth", 43, 5},
	{"germanywestcentral", 50, 9}, {"germanynorth", 53, 9}, {"switzerlandnorth", 47, 9}, {"switzerlandwest", 46, 6},
	{"norwayeast", 60, 11}, {"norwaywest", 59, 6}, {"swedencentral", 61, 17}, {"polandcentral", 52, 21}, {"italynorth", 45, 9},
	{"spaincentral", 40, -4}, {"austriaeast", 48, 16}, {"belgiumcentral", 51, 4},
	{"israelcentral", 32, 35}, {"uaenorth", 25, 55}, {"uaecentral", 24, 54}, {"qatarcentral", 25, 51},
	{"southafricanorth", -26, 28}, {"southafricawest", -34, 19},
	{"centralindia", 19, 74}, {"southindia", 13, 80}, {"westindia", 19, 73}, {"jioindiawest", 22, 70}, {"jioindiacentral", 21, 79},
	{"eastasia", 22, 114}, {"southeastasia", 1, 104}, {"japaneast", 36, 140}, {"japanwest", 35, 135},
	{"koreacentral", 37, 127}, {"koreasouth", 35, 129}, {"australiaeast", -34, 151}, {"australiasoutheast", -38, 145}, {"australiacentral", -35, 149},
	{"newzealandnorth", -37, 175}, {"indonesiacentral", -6, 107}, {"malaysiawest", 3, 102}, {"chinanorth", 40, 116}, {"chinaeast", 31, 121},
}

// cloudNamed finds a region by its name. With short, the beginning of one is enough if
// a word or number would follow, as in "eu-west": the first such region counts.
func cloudNamed(name string, short bool) (cloudRegion, bool) {
	name = strings.ToLower(name)
	for _, c := range cloudRegions {
		rest, ok := strings.CutPrefix(c.name, name)
		if ok && (rest == "" || short && name != "" && (rest[0] == '-' || '0' <= rest[0] && rest[0] <= '9')) {
			return c, true
		}
	}
	return cloudRegion{}, false
}

// cloudRTT returns the round trip between two regions of clouds, in whole milliseconds. The rounding
// hides the last bits of cloudMilliseconds, which differ between processors.
func cloudRTT(a, b cloudRegion) time.Duration {
	return time.Duration(math.Round(cloudMilliseconds(a, b))) * time.Millisecond
}

// cloudMilliseconds estimates a round trip as 6 ms, and 14 ms for each 1,000 km. Between large
// cities that is within a quarter of the measured time.
func cloudMilliseconds(a, b cloudRegion) float64 {
	const earth = 6371 // km
	//determinism:ok TestCloudRoundingHasMargin shows that the last bits do not matter
	sin, cos, asin := math.Sin, math.Cos, math.Asin
	rad := func(degrees int) float64 { return float64(degrees) * math.Pi / 180 }
	hav := func(x float64) float64 { return float64(sin(x/2) * sin(x/2)) }
	h := hav(rad(a.lat-b.lat)) + float64(cos(rad(a.lat))*cos(rad(b.lat))*hav(rad(a.lon-b.lon)))
	km := 2 * earth * asin(math.Sqrt(h))
	return 6 + float64(0.014*km)
}
