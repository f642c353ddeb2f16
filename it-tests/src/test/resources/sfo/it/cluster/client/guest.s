# The boot sector of a virtual machine. It writes the number N to sector N of its own disk, for N = 1, 2, ...
# It prints "." to QEMU's debug port once the disk has acknowledged a sector, and "E" for an error.
        .code16
        xor     %ax, %ax
        mov     %ax, %ds
        sti
next:   incl    sector
        mov     sector, %eax
        mov     %eax, 0x8000
        movw    $1, count
        mov     $0x4300, %ax            # BIOS: extended write
        mov     $0x80, %dl
        mov     $packet, %si
        int     $0x13
        mov     $'.', %al
        jnc     report
        mov     $'E', %al
report: out     %al, $0xe9
        hlt                             # Two ticks of the timer are 0.1 s.
        hlt
        jmp     next

        .balign 4
packet: .byte   16, 0
count:  .word   1
        .word   0x8000, 0
sector: .quad   0

        .org    510
        .word   0xaa55
