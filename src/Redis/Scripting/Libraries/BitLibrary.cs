using System.Buffers.Binary;
using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>bit</c> library: operations on signed 32-bit integers.</summary>
internal static class BitLibrary
{
    public static void Open(LuaTable bit)
    {
        bit.Define("tobit", args => Bits(args.Number(0)));
        bit.Define("bnot", args => ~Bits(args.Number(0)));
        bit.Define("bswap", args => BinaryPrimitives.ReverseEndianness(Bits(args.Number(0))));
        bit.Define("tohex", args => ToHex(Bits(args.Number(0)), args[1].IsNil ? 8 : Bits(args.Number(1))));
        Fold("band", (a, b) => Bits(a) & Bits(b));
        Fold("bor", (a, b) => Bits(a) | Bits(b));
        Fold("bxor", (a, b) => Bits(a) ^ Bits(b));
        Shift("lshift", (a, n) => a << n);
        Shift("rshift", (a, n) => a >>> n);
        Shift("arshift", (a, n) => a >> n);
        Shift("rol", int.RotateLeft);
        Shift("ror", int.RotateRight);

        void Fold(string name, Func<double, double, double> combine) =>
            bit.Define(name, args => Bits(MathLibrary.Fold(args, combine)));

        void Shift(string name, Func<int, int, int> shift) =>
            bit.Define(name, args => shift(Bits(args.Number(0)), Bits(args.Number(1))));
    }

    private static int Bits(double number) => (int)(long)Math.Round(number);

    /// <param name="digits">Negative for upper case.</param>
    private static string ToHex(int bits, long digits) =>
        (digits < 0 ? $"{bits:X8}" : $"{bits:x8}")[^(int)Math.Min(8, Math.Abs(digits))..];
}
