using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>math</c> library.</summary>
/// <param name="seed">Called when a run first needs a random number.</param>
internal sealed class MathLibrary(Func<int> seed)
{
    private Random? _random;

    public void Open(LuaTable math)
    {
        (string, Func<double, double>)[] unary =
        [
            ("abs", Math.Abs),
            ("ceil", Math.Ceiling),
            ("floor", Math.Floor),
            ("sqrt", Math.Sqrt),
            ("exp", Math.Exp),
            ("log10", Math.Log10),
            ("sin", Math.Sin),
            ("cos", Math.Cos),
            ("tan", Math.Tan),
            ("asin", Math.Asin),
            ("acos", Math.Acos),
            ("atan", Math.Atan),
            ("sinh", Math.Sinh),
            ("cosh", Math.Cosh),
            ("tanh", Math.Tanh),
            ("deg", double.RadiansToDegrees),
            ("rad", double.DegreesToRadians),
        ];
        foreach (var (name, function) in unary)
            math.Define(name, args => function(args.Number(0)));
        math["pi"] = Math.PI;
        math["huge"] = double.PositiveInfinity;
        math.Define("atan2", args => Math.Atan2(args.Number(0), args.Number(1)));
        math.Define("pow", args => Math.Pow(args.Number(0), args.Number(1)));
        math.Define("fmod", args => args.Number(0) % args.Number(1));
        math["mod"] = math["fmod"];
        math.Define("ldexp", args => Math.ScaleB(args.Number(0), args.Integer(1)));
        math.Define("log", args => args[1].IsNil ? Math.Log(args.Number(0)) : Math.Log(args.Number(0), args.Number(1)));
        math.Define("min", args => Fold(args, Math.Min));
        math.Define("max", args => Fold(args, Math.Max));
        math.DefineMany("modf", args =>
            args.Return(Math.Truncate(args.Number(0)), double.IsInfinity(args.Number(0)) ? 0 : args.Number(0) % 1)
        );
        math.DefineMany("frexp", SplitExponent);
        math.Define("random", args => NextRandom(args));
        math.DefineMany("randomseed", args => _random = new(args.Number(0).GetHashCode()));
    }

    /// <summary>Keeps one run's seed from affecting the next run.</summary>
    public void Reset() => _random = null;

    public static double Fold(Arguments args, Func<double, double, double> combine)
    {
        args.Budget.Spend(args.Count * Budget.Step);
        var result = args.Number(0);
        for (var i = 1; i < args.Count; i++)
            result = combine(result, args.Number(i));
        return result;
    }

    private static void SplitExponent(Arguments args)
    {
        var number = args.Number(0);
        var exponent = number != 0 && double.IsFinite(number) ? Math.ILogB(number) + 1 : 0;
        args.Return(Math.ScaleB(number, -exponent), exponent);
    }

    private double NextRandom(Arguments args)
    {
        _random ??= new(seed());
        if (args.Count == 0)
            return _random.NextDouble();
        var (min, max) = args.Count == 1 ? (1, (long)args.Number(0)) : ((long)args.Number(0), (long)args.Number(1));
        return min <= max && min > long.MinValue
            ? _random.NextInt64(min - 1, max) + 1
            : throw Replies.Failure("ERR bad argument to 'random' (interval is empty)", args.Budget);
    }
}
