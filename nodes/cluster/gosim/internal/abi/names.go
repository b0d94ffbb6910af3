package abi

import (
	"slices"
	"strconv"
	"strings"
	"sync"
)

// CallName returns the name of a system call of Linux on [Arch].
func CallName(number int) string {
	if all := names(); number >= 0 && number < len(all) && all[number] != "" {
		return all[number]
	}
	return "syscall_" + strconv.Itoa(number)
}

// CallNumber returns the number of the system call with that name.
func CallNumber(name string) (number int, exists bool) {
	number = slices.Index(names(), name)
	return number, name != "" && number >= 0
}

var names = sync.OnceValue(func() []string {
	all := strings.Fields(namesFromZero)
	for i, name := range all {
		all[i] = strings.TrimPrefix(name, "-")
	}
	return slices.Concat(all, make([]string, 424-len(all)), strings.Fields(namesFrom424))
})

const namesFrom424 = `
pidfd_send_signal io_uring_setup io_uring_enter io_uring_register open_tree move_mount fsopen fsconfig fsmount fspick
pidfd_open clone3 close_range openat2 pidfd_getfd faccessat2 process_madvise epoll_pwait2 mount_setattr quotactl_fd
landlock_create_ruleset landlock_add_rule landlock_restrict_self memfd_secret process_mrelease futex_waitv
set_mempolicy_home_node cachestat fchmodat2 map_shadow_stack futex_wake futex_wait futex_requeue statmount listmount
lsm_get_self_attr lsm_set_self_attr lsm_list_modules mseal setxattrat getxattrat listxattrat removexattrat
open_tree_attr file_getattr file_setattr listns rseq_slice_yield`
