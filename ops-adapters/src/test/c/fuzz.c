/*
 * fuzz SECONDS FINDING
 *
 * Mutates inputs for one of the parsers in this directory, and keeps those that reach new code. it-tests/bin/fuzz builds
 * it with the sanitizers, which end the program at a fault. The input is then in the file FINDING. With 0 seconds, the
 * program repeats that input.
 */
#include "fuzz.h"

#include <sanitizer/common_interface_defs.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { LONGEST = 512, KEPT = 4096, EDGES = 1 << 16, CONSTANTS = 256 };

static struct input {
    uint8_t bytes[LONGEST];
    size_t size;
} corpus[KEPT], current;
static size_t kept = 1;
static const char *finding;

static bool edges[EDGES], found_edge;
static uintptr_t last_block;
/* The values with which the parser has compared its input. */
static uint32_t constants[CONSTANTS];
static size_t constant_count = 1;

/* The compiler calls the following functions from the parser, in each block and for each comparison. */
void __sanitizer_cov_trace_pc(void) {
    uintptr_t block = (uintptr_t) __builtin_return_address(0);
    bool *edge = &edges[(block ^ last_block << 3) % EDGES];
    found_edge |= !*edge;
    *edge = true;
    last_block = block;
}

static void learn(uint64_t value) {
    for (size_t i = 0; i < constant_count; i++) {
        if (constants[i] == (uint32_t) value) return;
    }
    if (constant_count < CONSTANTS) constants[constant_count++] = (uint32_t) value;
}

#define COMPARISON(bytes, type)                                                                \
    void __sanitizer_cov_trace_cmp##bytes(type one, type other) { (void) one, (void) other; } \
    void __sanitizer_cov_trace_const_cmp##bytes(type constant, type value) { (void) value, learn(constant); }
COMPARISON(1, uint8_t)
COMPARISON(2, uint16_t)
COMPARISON(4, uint32_t)
COMPARISON(8, uint64_t)

void __sanitizer_cov_trace_cmpd(double one, double other) {
    (void) one, (void) other;
}

void __sanitizer_cov_trace_switch(uint64_t value, void *table) {
    const uint64_t *cases = table;
    (void) value;
    for (uint64_t i = 0; i < cases[0]; i++) learn(cases[2 + i]);
}

static size_t below(size_t limit) {
    return (size_t) random() % limit;
}

static void mutate(void) {
    size_t at = below(current.size + 1), word = at & ~(size_t) 3;
    uint32_t value = below(4) ? constants[below(constant_count)] : (uint32_t) -below(5);
    const char *token = fuzz_tokens[below(fuzz_token_count)];
    switch (below(6)) {
    case 0: current.size = below(2) ? at : below(LONGEST); break;
    case 1: current.bytes[at % LONGEST] = (uint8_t) random(); break;
    case 2: memcpy(current.bytes + at, token, strnlen(token, LONGEST - at)); break;
    case 3: value = __builtin_bswap32(value); /* fall through */
    default:
        if (word + sizeof value <= LONGEST) memcpy(current.bytes + word, &value, sizeof value);
    }
}

/* The copy has exactly the input's size, so that a read beyond it is a fault. */
static void run(void) {
    uint8_t *copy = malloc(current.size);
    memcpy(copy, current.bytes, current.size);
    last_block = 0;
    fuzz(copy, current.size);
    free(copy);
}

static void save_finding(void) {
    FILE *out = fopen(finding, "w");
    if (!out || fwrite(current.bytes, 1, current.size, out) != current.size || fclose(out) != 0) perror(finding);
}

int main(int count, char **arguments) {
    if (count != 3) return fputs("usage: fuzz SECONDS FINDING\n", stderr), 2;
    finding = arguments[2];
    if (atoi(arguments[1]) == 0) {
        FILE *in = fopen(finding, "r");
        if (!in) return perror(finding), 2;
        current.size = fread(current.bytes, 1, LONGEST, in);
        run();
        return fclose(in);
    }
    __sanitizer_set_death_callback(save_finding);
    srandom((unsigned) time(NULL));
    unsigned long runs = 0;
    for (time_t end = time(NULL) + atoi(arguments[1]); time(NULL) < end; runs++) {
        current = corpus[below(kept)];
        for (size_t left = 1 + below(4); left > 0; left--) mutate();
        found_edge = false;
        run();
        if (found_edge && kept < KEPT) corpus[kept++] = current;
    }
    printf("Done %lu runs, of which %zu reached new code\n", runs, kept - 1);
    return 0;
}
