using Failover.Redis.Scripting.Runtime;

namespace Failover.Redis.Scripting.Libraries;

/// <summary>The <c>table</c> library. Every table access charges the budget, which bounds these loops.</summary>
internal static class TableLibrary
{
    public static void Open(LuaTable table)
    {
        table.Define("getn", args => args.Table(0).Length);
        table.Define("maxn", args => args.Table(0).Pairs().Select(pair => pair.Key.Number).Append(0).Max());
        table.Define("concat", Concat);
        table.Define("pack", Pack);
        table.DefineMany("unpack", Unpack);
        table.DefineMany("insert", Insert);
        table.DefineMany("remove", Remove);
        table.DefineMany("sort", args => Sort(args, 1, args.Table(0).Length));
    }

    private static LuaValue Concat(Arguments args)
    {
        var (list, output) = (args.Table(0), new StringBuffer(args.Budget));
        var separator = args[1].IsNil ? [] : args.String(1).Span;
        for (long i = args.Integer(2, 1), last = args.Integer(3, list.Length); i <= last; i++)
        {
            var item = list[i].ToText()
                ?? throw new LuaException($"invalid value ({list[i].TypeName}) at index {i} in table for 'concat'");
            output.Append(item.Span);
            if (i < last)
                output.Append(separator);
        }

        return output.Build();
    }

    private static LuaValue Pack(Arguments args)
    {
        var list = new LuaTable(args.Budget, args.Count);
        for (var i = 0; i < args.Count; i++)
            list.SetItem(i, args[i]);
        list["n"] = args.Count;
        return list;
    }

    private static void Unpack(Arguments args)
    {
        var list = args.Table(0);
        for (long i = args.Integer(1, 1), last = args.Integer(2, list.Length); i <= last; i++)
            args.Return(list[i]);
    }

    private static void Insert(Arguments args)
    {
        var list = args.Table(0);
        var end = list.Length + 1;
        var at = args.Count switch
        {
            2 => end,
            3 => args.Integer(1),
            _ => throw new LuaException("wrong number of arguments to 'insert'"),
        };
        for (var i = end; i > at; i--)
            list[i] = list[i - 1];
        list[at] = args[args.Count - 1];
    }

    private static void Remove(Arguments args)
    {
        var list = args.Table(0);
        var last = list.Length;
        var at = args.Integer(1, last);
        if (at < 1 || at > last)
            return;
        args.Return(list[at]);
        for (var i = at; i <= last; i++)
            list[i] = list[i + 1];
    }

    /// <summary>The quicksort of Lua 5.1, so that equal items end up in the same order as in Redis.</summary>
    private static void Sort(Arguments args, int low, int high)
    {
        args.Budget.Descend();
        var list = args.Table(0);
        while (low < high)
        {
            var middle = (low + high) / 2;
            Order(low, high);
            if (high - low > 1 && !Order(low, middle))
                Order(middle, high);
            if (high - low <= 2)
                return;
            var (pivot, i, j) = (list[middle], low, high - 1);
            Swap(middle, j);
            while (true)
            {
                while (IsLess(list[++i], pivot))
                    RequireConsistent(i <= high);
                while (IsLess(pivot, list[--j]))
                    RequireConsistent(j >= low);
                if (j < i)
                    break;
                Swap(i, j);
            }

            Swap(high - 1, i);
            // Recursion into the smaller part keeps the depth logarithmic.
            (var from, var to, low, high) = i - low < high - i ? (low, i - 1, i + 1, high) : (i + 1, high, low, i - 1);
            Sort(args, from, to);
        }

        bool IsLess(LuaValue a, LuaValue b) =>
            args[1].IsNil ? args.Machine.IsLess(a, b) : args.Machine.Invoke(args[1], a, b).IsTruthy;

        void Swap(int i, int j) => (list[i], list[j]) = (list[j], list[i]);

        bool Order(int i, int j)
        {
            var isReversed = IsLess(list[j], list[i]);
            if (isReversed)
                Swap(i, j);
            return isReversed;
        }
    }

    private static void RequireConsistent(bool isInRange)
    {
        if (!isInRange)
            throw new LuaException("invalid order function for sorting");
    }
}
