#!/usr/bin/perl
# A wrong unique-ids node: every node counts from 1. It first makes the fcntl call whose number is its argument.
fcntl(STDIN, $ARGV[0] + 0, 0);
$| = 1;
while (<STDIN>) {
	my ($src, $dest, $id) = (/"src":"(.*?)"/, /"dest":"(.*?)"/, /"msg_id":(\d+)/);
	my $body = /"init"/ ? '"type":"init_ok"' : '"type":"generate_ok","id":' . ++$count;
	print qq({"src":"$dest","dest":"$src","body":{$body,"in_reply_to":$id}}\n);
}
