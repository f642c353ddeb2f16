/* What each target provides to fuzz.c. A target includes the source that it tests, to reach its static functions. */
#ifndef SFO_FUZZ_H
#define SFO_FUZZ_H

#include <stddef.h>
#include <stdint.h>

void fuzz(uint8_t *data, size_t size);

/* Texts that the parser looks for. */
extern const char *const fuzz_tokens[];
extern const size_t fuzz_token_count;
#define TOKENS(...)                                  \
    const char *const fuzz_tokens[] = {__VA_ARGS__}; \
    const size_t fuzz_token_count = sizeof fuzz_tokens / sizeof *fuzz_tokens;

#endif
