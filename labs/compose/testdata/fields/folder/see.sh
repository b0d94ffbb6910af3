# The commands of the services in compared.yaml.

# see prints a name and the output of a script. Of an error it prints only the cause.
see() { echo "see $1:" $(eval "$2" 2>&1 | sed 's/.*: //'); }
access() { stat -c '%a %u %g' "$@"; }
memory() { cat /sys/fs/cgroup/memory.max 2>/dev/null || cat /sys/fs/cgroup/memory/memory.limit_in_bytes; }
finish() { touch /tmp/done; exec sleep 1h; }
fail_once() { [ -e /failed ] || { touch /failed; exit 1; }; }

job() { echo written > /out/result; }

process() {
	see user 'id -u; id -g'
	see directory pwd
	see variables 'echo $PLAIN ${UNSET-unset} $FROM_FILE'
	see init '[ $$ != 1 ] && echo yes'
	see memory memory
	see ulimits 'ulimit -Sn; ulimit -Hn'
	see hook 'until [ -s /tmp/hook ]; do sleep 0.1; done; cat /tmp/hook'
	finish
}

mounts() {
	see handed 'cat /in/result'
	see twice 'echo a > /data/f; echo b >> /deep/backup/f; cat /copy/f'
	see twice-inode '[ /data/f -ef /deep/backup/f ] && echo same'
	see twice-link 'ln /data/f /deep/backup/g'
	see twice-parent 'cd -P /deep/backup; /bin/pwd; ls ..'
	see twice-inside 'cat /data/inner/f; ls /data/inner/inner; rmdir /data/inner'
	see twice-table 'grep -E " /(copy|deep/backup) " /proc/mounts | cut -d" " -f2,4 | cut -d, -f1 | sort'
	see read-only-write 'echo c > /copy/f'
	see read-only-create 'cd /copy; mkdir d'
	see read-only-remove 'rm -f /copy/f'
	see read-only-chmod 'chmod 600 /copy/f'
	see read-only-left 'cd /copy; echo c > ../data/f; cat f'
	see seeded 'ls /absent /seed | grep -c ^file'
	see file-twice 'echo changed > /one; cat /two'
	see nocopy 'ls /skipped; access /skipped'
	see absent-source 'ls /hidden'
	see bind 'cat /fixed; echo x > /fixed'
	see bound 'cat /bound/text'
	see tmpfs 'access /usual /owned /long'
	see tmpfs-noexec 'cp /start /usual; /usual/start'
	see tmpfs-exec 'cp /start /runs; /runs/start'
	see tmpfs-ro 'touch /frozen/f'
	see configs 'access /plain /start /etc/variable'
	see config-contents 'cat /plain; echo; /start; cat /file /etc/variable'
	see config-write 'echo x > /etc/variable'
	see secret 'access /run/secrets/key; cat /run/secrets/file; su nobody -s /bin/sh -c "cat /run/secrets/key"'
	finish
}

restarted() {
	[ -e /failed ] || { touch /volatile/f; chown 6 /volatile; }
	fail_once
	see restarted-tmpfs 'ls /volatile; stat -c %u /volatile'
	finish
}

limited() {
	fail_once
	see deploy-memory memory
	finish
}

names() {
	see hostname 'hostname; echo $HOSTNAME'
	see extra-hosts 'grep extra /etc/hosts'
	for name in fixed named alias linked 10.231.77.100 pair-2 scaled-2; do
		see "reach-$name" "for i in \$(seq 100); do nc $name 7000 </dev/null 2>/dev/null | grep . && break; sleep 0.1; done"
	done
	finish
}
