# A template that the server refuses: its words are shown, no pod is touched, nothing loops hot; a good template ends it.

Given three pods
neoset db
wait_until settled db 3
uids=$(uids db)
from_now
When the template is one that the server refuses
edit db image=app:v2 template.spec.dnsPolicy=Nonsense
wait_until message_says db 'dnsPolicy|Nonsense'
Then the set is Failed, and no pod is touched
wait_until phase_is db Failed
assert condition_is db Progressing False
stays 3 images_are db app:v1 app:v1 app:v1
assert always_ready db 3
assert uids_are db "$uids"
When the template is a good one
edit db image=app:v2 template.spec.dnsPolicy=ClusterFirst
Then it completes, in place
wait_until completed db
assert uids_are db "$uids"
