using System.Diagnostics;
using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Failover.Mutants.Tests;

/// <summary>A fact or theory of tests/simulation/Mutants. It runs on the calling thread, because a mutant is enabled per thread.</summary>
internal sealed class UnitTest
{
    private readonly Type _class;
    private readonly MethodInfo _method;

    /// <param name="name">As in <see cref="Simulation.MutantRow.Test"/>.</param>
    public UnitTest(string name)
    {
        var parts = name.Split('.');
        var className = $"Failover.{parts[0]}.Tests.{string.Join('.', parts[1..^1])}";
        _class = Assembly.Load("Failover.Mutants").GetType(className, throwOnError: true)!;
        _method = _class.GetMethod(parts[^1], BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)
            ?? throw new MissingMethodException(className, parts[^1]);
        if (_method.GetCustomAttribute<FactAttribute>() is not { Skip: null } || _method.ReturnType != typeof(void))
            throw new ArgumentException($"{name} is not a synchronous test that runs.", nameof(name));
    }

    private IEnumerable<object?[]> Cases =>
        _method.IsDefined(typeof(TheoryAttribute))
            ? _method
                .GetCustomAttributes<DataAttribute>()
                .SelectMany(data => data.GetData(_method, new DisposalTracker()).AsTask().Result)
                .Select(row => row.GetData())
            :
            [
                [],
            ];

    /// <summary>Whether it was thrown by a constructor or by a method whose name starts with <c>Given</c>.</summary>
    public static bool IsInSetup(Exception failure) =>
        new StackTrace(failure)
            .GetFrames()
            .Select(frame => frame.GetMethod())
            .Any(method =>
                method is ConstructorInfo || method?.Name.StartsWith("Given", StringComparison.Ordinal) == true
            );

    /// <returns>The failure of the first case that fails; null if all pass.</returns>
    public Exception? Run() =>
        Cases
            .Select(arguments => Record.Exception(() => Run(arguments)))
            .FirstOrDefault(failure => failure is not null);

    private void Run(object?[] arguments)
    {
        const BindingFlags flags = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DoNotWrapExceptions;
        var instance = Activator.CreateInstance(_class, flags, binder: null, args: null, culture: null);
        _method.Invoke(instance, flags, binder: null, arguments, culture: null);
    }
}
