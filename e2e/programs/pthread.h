// A pthread stub for programs run with one thread: a new thread runs to completion immediately.
#pragma once

typedef int pthread_t, pthread_mutex_t, pthread_cond_t, pthread_attr_t;
#define PTHREAD_MUTEX_INITIALIZER 0
#define pthread_exit(value) return value

static inline int pthread_create(pthread_t *thread, const void *how, void *(*run)(void *), void *with) { return run(with), 0; }
static inline int pthread_join(pthread_t thread, void **value) { return 0; }
static inline int pthread_mutex_init(pthread_mutex_t *mutex, const void *how) { return 0; }
static inline int pthread_mutex_destroy(pthread_mutex_t *mutex) { return 0; }
static inline int pthread_mutex_lock(pthread_mutex_t *mutex) { return 0; }
static inline int pthread_mutex_unlock(pthread_mutex_t *mutex) { return 0; }
static inline int pthread_cond_init(pthread_cond_t *condition, const void *how) { return 0; }
static inline int pthread_cond_destroy(pthread_cond_t *condition) { return 0; }
static inline int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) { __builtin_trap(); }
static inline int pthread_cond_broadcast(pthread_cond_t *condition) { return 0; }
static inline int pthread_cond_signal(pthread_cond_t *condition) { return 0; }
