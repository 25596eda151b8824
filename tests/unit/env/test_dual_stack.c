/* SPDX-License-Identifier: Apache-2.0
 *
 * Listening on ":PORT". Each test binds the wildcard address in a new network namespace, or is skipped. */
#include "env/address.h"
#include "env/env.h"

#include <errno.h>
#include <net/if.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

static bool hides_ipv6;

/* Replaces libc's function for libmicrohttpd too, to behave like a kernel booted with ipv6.disable=1. */
__attribute__((visibility("default"))) int socket(int domain, int type, int protocol)
{
    if (!hides_ipv6 || domain != AF_INET6)
        return (int)syscall(SYS_socket, domain, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
}

static bool enter_own_network(void)
{
    if (access("/proc/net/if_inet6", F_OK) < 0 || unshare(CLONE_NEWNET) < 0)
        return false;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    struct ifreq loopback = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    int result = ioctl(fd, SIOCSIFFLAGS, &loopback);
    close(fd);
    return result == 0;
}

static bool connects(const char *text)
{
    struct sockaddr_storage address;
    assert_true(env_address_parse(text, &address));
    int fd = socket(address.ss_family, SOCK_STREAM, 0);
    int result = connect(fd, (struct sockaddr *)&address, sizeof(address));
    close(fd);
    return result == 0;
}

static int answer(void *context, const struct listen_request *request, struct listen_response *response)
{
    (void)context;
    (void)request;
    (void)response;
    return 200;
}

static void expect_families(bool has_ipv6)
{
    if (!enter_own_network())
        skip();
    struct env *env = env_real_make();
    const struct listen_spec spec = {.address = ":9780"};
    hides_ipv6 = !has_ipv6;
    assert_int_equal(env_listen(env, &spec, answer, NULL, NULL), 0);
    assert_true(env_listen(env, &spec, answer, NULL, NULL) < 0);
    hides_ipv6 = false;
    assert_true(connects("127.0.0.1:9780"));
    assert_int_equal(connects("[::1]:9780"), has_ipv6);
    env_free(env);
}

static void both_families_connect(void **state)
{
    (void)state;
    expect_families(true);
}

static void a_kernel_without_ipv6_gets_ipv4(void **state)
{
    (void)state;
    expect_families(false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_families_connect),
        cmocka_unit_test(a_kernel_without_ipv6_gets_ipv4),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
