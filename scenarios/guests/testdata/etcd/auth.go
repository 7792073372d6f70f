package main

import (
	"context"
	"log"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// Each user has the role of the same name.
const (
	rootUser = "root"
	appUser  = "app"
	password = "secret"
)

// The application may always use the keys from firstKey to endKey, which are all that are written.
var firstKey, endKey = []byte("a"), []byte("x")

// exercisePermissions enables authentication, and then grants and revokes access to further keys.
// It does not return.
func exercisePermissions() {
	for _, name := range []string{rootUser, appUser} {
		administer((*node).UserAdd, &pb.AuthUserAddRequest{Name: name, Password: password})
		administer((*node).RoleAdd, &pb.AuthRoleAddRequest{Name: name})
		administer((*node).UserGrantRole, &pb.AuthUserGrantRoleRequest{User: name, Role: name})
	}
	grantAccess(firstKey, endKey)
	administer((*node).AuthEnable, &pb.AuthEnableRequest{})
	log.Print("authentication is enabled")
	for {
		key := append([]byte("z/"), uniqueValue()...)
		checkAccess(key, false)
		attempts := grantAccess(key, nil)
		keepCheckingAccess(key, true)
		// An earlier attempt to grant may still take effect after the revocation.
		if attempts == 1 {
			administer((*node).RoleRevokePermission, &pb.AuthRoleRevokePermissionRequest{Role: appUser, Key: key})
			keepCheckingAccess(key, false)
		}
	}
}

// keepCheckingAccess checks a permission for some seconds, so that it also asks the members that
// missed the change or have restarted since.
func keepCheckingAccess(key []byte, allowed bool) {
	end := time.Now().Add(pick(2*time.Second, 6*time.Second))
	for time.Now().Before(end) {
		checkAccess(key, allowed)
		time.Sleep(timeout / 2)
	}
}

func grantAccess(key, end []byte) (attempts int) {
	permission := &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: key, RangeEnd: end}
	return administer((*node).RoleGrantPermission, &pb.AuthRoleGrantPermissionRequest{Name: appUser, Perm: permission})
}

// administer retries a request as root until it has taken effect.
func administer[Request, Response, Option any](call func(*node, context.Context, Request, ...Option) (Response, error), request Request) (attempts int) {
	for {
		attempts++
		_, err := call(anyNodeAs(rootUser), context.Background(), request)
		if err == nil || is(err, rpctypes.ErrUserAlreadyExist, rpctypes.ErrRoleAlreadyExist, rpctypes.ErrPermissionNotGranted) {
			return attempts
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// checkAccess deletes a missing key at each member. That passes through Raft, and changes nothing.
func checkAccess(key []byte, allowed bool) {
	for _, name := range *voters.Load() {
		_, err := connect(name, appUser).DeleteRange(context.Background(), &pb.DeleteRangeRequest{Key: key})
		switch {
		case allowed && is(err, rpctypes.ErrPermissionDenied):
			violation("a granted permission is denied", "%s denies the deletion of %s", name, key)
		case !allowed && err == nil:
			violation("a request succeeds without permission", "%s allows the deletion of %s", name, key)
		}
	}
}
